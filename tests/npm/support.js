// What the tests of this folder share.
'use strict';
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');

const probe = path.join(__dirname, 'probe');

// Returns a new folder below the project, where npm's libraries are found, with these files in it.
function folderWith(files) {
  const folder = fs.mkdtempSync(path.join(__dirname, 'with space '));
  for (const [name, content] of Object.entries(files)) fs.writeFileSync(path.join(folder, name), content, { mode: 0o755 });
  return folder;
}

const networkFolders = () => fs.readdirSync(os.tmpdir()).filter((name) => name.startsWith('grapevine-test-'));

// Resolves to the match when the text of a stream has the pattern.
function says(stream, pattern) {
  return new Promise((resolve, reject) => {
    let text = '';
    stream.on('data', (chunk) => {
      const match = pattern.exec((text += chunk));
      if (match) resolve(match);
    });
    stream.on('end', () => reject(new Error(`the output has ended without ${pattern}:\n${text}`)));
  });
}

module.exports = { folderWith, networkFolders, probe, says };
