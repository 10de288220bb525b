// Finds the program `grapevine`, or says in one line why this system has none.
import { accessSync, constants, existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import * as path from 'node:path';

const OLDEST_GLIBC = '2.34';
const PROCESSORS = ['x64', 'arm64'];
const LARGEST_SHIM = 64 * 1024;

function glibcVersion(): string | undefined {
  // Without this setting the report looks up the host name of every open socket.
  const report = process.report as unknown as { excludeNetwork?: boolean; getReport(): object };
  const before = report.excludeNetwork ?? false;
  report.excludeNetwork = true;
  const { header } = report.getReport() as { header: { glibcVersionRuntime?: string } };
  report.excludeNetwork = before;
  return header.glibcVersionRuntime;
}

function checkSystem(): void {
  const refuse = (found: string, remedy = 'a container, such as one of Debian 12 or later') => {
    throw new Error(`Grapevine needs Linux on x64 or arm64 with glibc ${OLDEST_GLIBC} or later, and this is ${found}: use ${remedy}`);
  };
  if (process.platform === 'win32') refuse('Windows', 'WSL or a container');
  if (process.platform !== 'linux') refuse(process.platform === 'darwin' ? 'macOS' : process.platform, 'a Linux container');
  if (!PROCESSORS.includes(process.arch)) refuse(process.arch, 'a container on such a processor');
  const glibc = glibcVersion();
  if (glibc === undefined) refuse('a system with another C library, such as musl');
  else if (glibc.localeCompare(OLDEST_GLIBC, 'en', { numeric: true }) < 0) refuse(`glibc ${glibc}`);
}

function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return statSync(file).isFile();
  } catch {
    return false;
  }
}

// A package manager installs the command as a link to it, or as a short script that names it, as Yarn and pnpm do.
function isOwnCommand(file: string): boolean {
  if (realpathSync(file).endsWith('.js')) return true;
  try {
    return statSync(file).size <= LARGEST_SHIM && readFileSync(file).includes('/dist/command.js');
  } catch {
    return false; // A script that cannot be read cannot run either.
  }
}

const programOf = (script: string) => path.join(script, '..', '..', `linux-${process.arch}`, 'bin', 'grapevine');

// PATH may also have the command of this package, which would start itself without end, so only its program counts.
function findInPath(): string | undefined {
  return (process.env.PATH ?? '')
    .split(path.delimiter)
    .filter((folder) => path.isAbsolute(folder) && !folder.includes('node_modules/.bin'))
    .map((folder) => path.join(folder, 'grapevine'))
    .filter(isExecutable)
    .map((file) => (isOwnCommand(file) ? programOf(realpathSync(file)) : file))
    .find(isExecutable);
}

// `grapevine dev new` notes its own path in the project's copy of this package.
function findCreator(): string | undefined {
  const note = path.join(__dirname, '..', 'program-path');
  return existsSync(note) ? [readFileSync(note, 'utf8')].find(isExecutable) : undefined;
}

/** Returns the program that GRAPEVINE_PROGRAM names, else the package's own, else the one in PATH, else the one that made the project. */
export function findProgram(): string {
  const named = process.env.GRAPEVINE_PROGRAM;
  if (named) {
    if (!isExecutable(named)) throw new Error(`GRAPEVINE_PROGRAM names '${named}', which is not an executable file`);
    return path.resolve(named);
  }
  checkSystem();
  const packed = programOf(__filename);
  const program = existsSync(packed) ? packed : (findInPath() ?? findCreator());
  if (program) return program;
  throw new Error(`this package has no program for ${process.arch}, and PATH has no grapevine: put one there, or set GRAPEVINE_PROGRAM`);
}
