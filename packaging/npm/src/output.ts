// The defaults for what builds, chaincodes and peers write.

const MAX_HELD_LINES = 1000;
const heldLines: string[] = [];

/** @internal */
export function writeLine(line: string): void {
  process.stderr.write(`${line}\n`);
}

/** @internal Writes a warning at once. The last other lines are written when this process ends with a failure. */
export function holdLine(line: string): void {
  if (line.startsWith('Warning: ')) return writeLine(line);
  if (heldLines.length === 0) process.once('exit', writeHeldLines);
  if (heldLines.push(line) > MAX_HELD_LINES) heldLines.shift();
}

// A test runner may set the exit code only in its own handler of this event.
function writeHeldLines(status: number): void {
  if (status || process.exitCode) writeLine(['The output of the development network:', ...heldLines].join('\n'));
}
