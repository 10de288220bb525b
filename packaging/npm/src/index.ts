// Starts Hyperledger Fabric networks for tests. docs/develop/testing.md is the manual.
import { Network } from './network';
import { argumentsOf, type StartOptions } from './options';
import { NetworkProcess } from './process';

export type { ContractOptions, User } from './clients';
export { message } from './errors';
export type { Block, Network, Snapshot, UserOptions } from './network';
export type { ChaincodeOptions, FindingKind, StartOptions } from './options';
export { compositeKey, type StateOptions, type StateValues } from './state';

/**
 * Starts a network with ports and a temporary folder of its own. Resolves when its chaincodes run, and rejects with the
 * reason if it does not start. The network ends with `stop()`, or with this process at the latest.
 */
export async function start(options: StartOptions = {}): Promise<Network> {
  const args = argumentsOf(options);
  options.signal?.throwIfAborted();
  const running = new NetworkProcess(args, options);
  await running.waitUntilReady(options.signal);
  return new Network(running);
}
