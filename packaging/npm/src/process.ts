// The process of `grapevine dev` and its temporary folder. Neither outlives this process, however that ends.
import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, realpathSync, rmSync, statSync } from 'node:fs';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { createInterface } from 'node:readline';
import type { StartOptions } from './options';
import { holdLine, writeLine } from './output';
import { findProgram } from './program';

// An error quotes at most this many of the network's last lines.
const MAX_QUOTED_LINES = 60;
const DESCRIBE_TIMEOUT = 30_000; // milliseconds

// This shell runs the network and then removes its folder, which is $0. Descriptor 3 is a pipe from Node.js that carries
// nothing: when it closes, the network is ended, even while it still builds a chaincode.
const SUPERVISOR = `exec 4<&0
"$@" <&4 3<&- 4<&- & network=$!
{ read -r _ <&3; kill $network; } >/dev/null 2>&1 & watcher=$!
trap '' HUP INT TERM PIPE
wait $network; status=$?
kill $watcher 2>/dev/null; wait $watcher 2>/dev/null
chmod -R u+w -- "$0"; rm -rf -- "$0"
exit $status`;

// The network runs this command when it is ready, and ends in order when the command's input closes.
const READY_COMMAND = 'echo; read -r _; exit 0';

export class NetworkProcess {
  readonly folder: string;
  private readonly program = findProgram();
  private readonly cwd: string;
  private readonly child: ChildProcess;
  private readonly pipes: Record<'input' | 'output' | 'errors' | 'lifeline', Socket>;
  private readonly lastLines: string[] = [];
  // Resolves to how the network has ended if that was a failure, else to nothing.
  private readonly ended: Promise<string | undefined>;
  private isRunning = true;

  constructor(args: string[], { cwd = '.', quiet, log = quiet ? holdLine : writeLine }: StartOptions) {
    this.cwd = path.resolve(cwd);
    if (!statSync(this.cwd, { throwIfNoEntry: false })?.isDirectory()) throw new Error(`cwd '${this.cwd}' is not a folder`);
    this.folder = realpathSync(mkdtempSync(path.join(tmpdir(), 'grapevine-test-')));
    const command = [this.program, 'dev', '--port=0', `--folder=${this.folder}`, `--run=${READY_COMMAND}`, ...args];
    try {
      // The shell has a session of its own, so that it survives a signal to the test runner's process group.
      this.child = spawn('/bin/sh', ['-c', SUPERVISOR, this.folder, ...command], {
        cwd: this.cwd,
        env: process.env, // Jest gives tests a copy of it, which is not the default here.
        stdio: ['pipe', 'pipe', 'pipe', 'pipe'],
        detached: true,
      });
    } catch (error) {
      rmSync(this.folder, { recursive: true });
      throw error;
    }
    this.ended = new Promise((resolve) => {
      this.child.on('error', (error) => {
        rmSync(this.folder, { recursive: true, force: true });
        resolve(error.message);
      });
      this.child.on('close', (status, signal) => {
        this.isRunning = false;
        resolve(status === 0 ? undefined : (signal ?? `status ${status}`));
      });
    });
    const [input, output, errors, lifeline] = this.child.stdio as unknown as Socket[];
    this.pipes = { input, output, errors, lifeline };
    createInterface({ input: errors }).on('line', (line) => {
      if (this.lastLines.push(line) > MAX_QUOTED_LINES) this.lastLines.shift();
      log(line);
    });
  }

  /** Resolves when the first transaction will succeed. If it rejects, the process and its folder are gone. */
  async waitUntilReady(signal?: AbortSignal): Promise<void> {
    const cancel = () => this.pipes.lifeline.destroy();
    signal?.addEventListener('abort', cancel);
    const ready = new Promise<true>((resolve) => this.pipes.output.on('data', () => resolve(true)));
    const outcome = await Promise.race([ready, this.ended]);
    signal?.removeEventListener('abort', cancel);
    if (signal?.aborted) {
      await this.ended;
      throw signal.reason;
    }
    if (outcome !== true) throw this.failure('did not start', outcome);
    // A network that a test forgets to stop must not keep the test runner alive.
    this.keepAlive(false);
  }

  /** Runs the program with these arguments, and resolves to its standard output. */
  async run(args: string[], variables: Record<string, string> = {}, input = ''): Promise<string> {
    if (!this.isRunning) throw this.failure('has stopped', await this.endedWhileAlive());
    const env = { ...process.env, ...variables, GRAPEVINE_DEV: this.folder };
    return new Promise((resolve, reject) => {
      execFile(this.program, args, { cwd: this.cwd, env, maxBuffer: Infinity }, (error, output, errors) => {
        if (error) reject(new Error(`grapevine ${args.join(' ')}: ${(errors + output).trim() || error.message}`));
        else resolve(output);
      }).stdin?.on('error', () => undefined).end(input); // A command that fails early does not read its input.
    });
  }

  /** Returns the output of `grapevine tx --json`. It blocks, because assertions cannot wait for a promise. */
  describeCall(id: string): string {
    return execFileSync(this.program, ['tx', id, '--json', `--folder=${this.folder}`], { env: process.env, stdio: 'pipe', encoding: 'utf8', timeout: DESCRIBE_TIMEOUT });
  }

  /** Resolves when the process and its folder are gone, and rejects if the network has ended with a failure. */
  async stop(): Promise<void> {
    this.isRunning = false;
    this.pipes.input.destroy();
    const failure = await this.endedWhileAlive();
    if (failure) throw this.failure('has failed', failure);
  }

  private endedWhileAlive(): Promise<string | undefined> {
    this.keepAlive(true);
    return this.ended;
  }

  private keepAlive(keeps: boolean): void {
    for (const handle of [this.child, ...Object.values(this.pipes)]) handle[keeps ? 'ref' : 'unref']();
  }

  private failure(what: string, how: string | undefined): Error {
    return new Error(`the development network ${what}${how ? [` (${how})`, ...this.lastLines].join('\n') : ''}`);
  }
}
