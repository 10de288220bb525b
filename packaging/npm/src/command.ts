#!/usr/bin/env node
// The command `grapevine` of the npm package: runs the program, passes signals on, and ends as the program does.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { findProgram } from './program';

const FORWARDED_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const;
const SIGNAL_STATUS = 128;

async function main(): Promise<number> {
  const program = spawn(findProgram(), process.argv.slice(2), { stdio: 'inherit' });
  for (const signal of FORWARDED_SIGNALS) process.on(signal, () => program.kill(signal));
  await once(program, 'spawn');
  // SIGKILL cannot be forwarded. It closes the input of this shell, which then ends the program.
  const guard = spawn('/bin/sh', ['-c', 'read -r _ || kill "$0"', String(program.pid)], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  });
  const [status, signal] = (await once(program, 'exit')) as [number | null, NodeJS.Signals];
  guard.kill('SIGKILL');
  return status ?? SIGNAL_STATUS + constants.signals[signal];
}

main().then(
  (status) => (process.exitCode = status),
  (error: Error) => {
    console.error(`error: ${error.message}`);
    process.exitCode = 1;
  },
);
