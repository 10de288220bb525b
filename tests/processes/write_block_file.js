// write_block_file.js CHAIN FILE: writes a chain of tests/data/validation as a block file (docs/protocol/ledger.md).
'use strict';
const fs = require('node:fs');
const path = require('node:path');

// Returns the values of a field of a protobuf message that has only varints and bytes.
function field(message, wanted) {
  let offset = 0;
  const readVarint = () => {
    let value = 0;
    for (let factor = 1; ; factor *= 128) {
      const byte = message.readUInt8(offset++);
      value += (byte % 128) * factor;
      if (byte < 128) return value;
    }
  };
  const values = [];
  while (offset < message.length) {
    const tag = readVarint();
    const number = readVarint();
    const value = tag % 8 === 0 ? number : message.subarray(offset, (offset += number));
    if (tag >> 3 === wanted) values.push(value);
  }
  return values;
}

const varint = (value) => (value < 128 ? Buffer.of(value) : Buffer.of(128 + (value % 128), ...varint(value >> 7)));
const bytes = (value = Buffer.of()) => Buffer.concat([varint(value.length), value]);
const list = (values) => Buffer.concat([varint(values.length), ...values.map(bytes)]);

const [chain, file] = process.argv.slice(2);
const records = fs.readdirSync(path.join(chain, 'blocks')).map((name, number) => {
  const block = fs.readFileSync(path.join(chain, 'blocks', `${number}.block`));
  const [header, data, metadata] = [1, 2, 3].map((part) => field(block, part)[0]);
  return bytes(Buffer.concat([varint(number), bytes(field(header, 3)[0]), bytes(field(header, 2)[0]), list(field(data, 1)), list(field(metadata, 1))]));
});
fs.writeFileSync(file, Buffer.concat(records));
