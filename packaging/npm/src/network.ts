// A running development network, as a test sees it.
import { Clients, type User } from './clients';
import { Layout } from './layout';
import { checkOptions } from './options';
import type { NetworkProcess } from './process';
import { decodeState, encodeState, type StateOptions, type StateValues } from './state';

export interface UserOptions {
  /** Org1, Org2, ... or an MSP id. The default is the first organisation. */
  org?: string;
  /** The role in the organisation. The default is client. */
  type?: 'client' | 'admin' | 'peer' | 'orderer';
  /** A path such as org1.department1. */
  affiliation?: string;
}

/** A saved state of the network that made it. */
export interface Snapshot {
  readonly name: string;
}

/** A block that every peer of its channel has committed. */
export interface Block {
  channel: string;
  number: number;
  /** The number of its transactions. */
  transactions: number;
}

export class Network {
  /** The temporary folder with the network's keys, connection profiles and logs. */
  readonly folder: string;
  readonly #process: NetworkProcess;
  readonly #layout: Layout;
  readonly #clients: Clients;
  readonly #snapshots = new Set<Snapshot>();
  // This has the names of all attributes that each user was ever given, because a revert can bring any of them back.
  readonly #attributeNames = new Map<string, Set<string>>();
  #lastCommand: Promise<unknown> = Promise.resolve();

  /** @internal */
  constructor(process: NetworkProcess) {
    this.folder = process.folder;
    this.#process = process;
    this.#layout = new Layout(process.folder);
    this.#clients = new Clients(this.#layout, (id) => process.describeCall(id));
  }

  /**
   * Returns a user, who is registered and enrolled if the name is new. With `attributes` the user gets a new certificate
   * that has these and no others. The default name is that of the organisation's own user, User1.
   */
  user(name?: string, attributes?: Record<string, string>, options: UserOptions = {}): Promise<User> {
    return this.#inTurn(async () => {
      checkOptions('user()', options, ['org', 'type', 'affiliation']);
      const mspId = (await this.env(options.org)).MSP_ID;
      const user = name ?? this.#layout.defaultUser(mspId);
      const flags = this.#attributeFlags(`${user}@${mspId}`, attributes);
      if (options.type) flags.push(`--type=${options.type}`);
      if (options.affiliation) flags.push(`--affiliation=${options.affiliation}`);
      if (flags.length > 0 || !this.#layout.hasUser(mspId, user)) {
        await this.#process.run(['dev', 'user', 'add', `--org=${mspId}`, ...flags, '--', user]);
      }
      return this.#clients.user(mspId, user);
    });
  }

  /** Revokes the user's certificates, and resolves when the peers refuse them. */
  revoke(user: User): Promise<void> {
    return this.#inTurn(async () => {
      if (typeof user?.mspId !== 'string') throw new TypeError("revoke() takes the awaited result of this network's user()");
      await this.#process.run(['dev', 'user', 'revoke', `--org=${user.mspId}`, '--', user.name]);
    });
  }

  /** Commits these values, or those of a file for `grapevine state load`, without calling the chaincode. Other keys stay. */
  async loadState(chaincode: string, values: StateValues | string, options: StateOptions = {}): Promise<void> {
    const [file, input] = typeof values === 'string' ? [values, ''] : ['-', encodeState(values)];
    const args = ['state', 'load', ...this.#stateFlags('loadState()', options), '--', chaincode, file];
    await this.#inTurn(() => this.#process.run(args, {}, input));
  }

  /** Returns all keys of the chaincode or of one collection, with their values. */
  async readState(chaincode: string, options: StateOptions = {}): Promise<Map<string, Buffer>> {
    const args = ['state', 'list', '--json', ...this.#stateFlags('readState()', options), '--', chaincode];
    return decodeState(await this.#inTurn(() => this.#process.run(args)));
  }

  /** Saves the ledgers, the private data and what the certificate authorities have registered. */
  snapshot(): Promise<Snapshot> {
    return this.#inTurn(async () => {
      const snapshot = { name: `snapshot-${this.#snapshots.size + 1}` };
      await this.#process.run(['dev', 'save', snapshot.name]);
      this.#snapshots.add(snapshot);
      return snapshot;
    });
  }

  /** Returns to a snapshot, any number of times and in any order. Users and contracts keep working. */
  revert(snapshot: Snapshot): Promise<void> {
    return this.#inTurn(async () => {
      if (!this.#snapshots.has(snapshot)) throw new TypeError("revert() takes the awaited result of this network's snapshot()");
      await this.#process.run(['dev', 'restore', snapshot.name]);
    });
  }

  /** Gives all later calls of `user.contract()` this timestamp, which stands still. Without a time they have the real one again. */
  setTime(time?: Date | string | number): void {
    const milliseconds = time === undefined ? undefined : new Date(time).getTime();
    if (Number.isNaN(milliseconds)) throw new TypeError(`'${time}' is not a time such as 2031-05-01T12:00:00Z`);
    this.#clients.time = milliseconds;
  }

  /** Lets transactions wait until `cut()` or `release()`. Submit them with `submitAsync`, which does not wait for the commit. */
  async hold(): Promise<void> {
    await this.#inTurn(() => this.#process.run(['dev', 'hold']));
  }

  /** Commits the waiting transactions in one block for each channel. Later ones wait again. */
  cut(): Promise<Block[]> {
    return this.#cutBlocks('cut');
  }

  /** Commits the waiting transactions as `cut()` does, and ends the hold. */
  release(): Promise<Block[]> {
    return this.#cutBlocks('release');
  }

  /** Returns the variables with which an application, or Fabric's `peer`, acts for an organisation. */
  async env(org?: string): Promise<Record<string, string>> {
    return JSON.parse(await this.#process.run(['dev', 'env', '--json', ...(org ? ['--', org] : [])])) as Record<string, string>;
  }

  /** Runs `grapevine` with these arguments against this network, and returns its standard output. */
  async run(...args: string[]): Promise<string> {
    return this.#process.run(args, await this.env());
  }

  /** Ends the network and its chaincodes, and removes its folder. Rejects if the network or its `check` has failed. */
  async stop(): Promise<void> {
    this.#clients.close();
    await this.#process.stop();
  }

  // Runs commands that change the network in the order of their calls, even if the caller does not await each.
  #inTurn<T>(command: () => Promise<T>): Promise<T> {
    const result = this.#lastCommand.then(command);
    this.#lastCommand = result.catch(() => undefined);
    return result;
  }

  #stateFlags(method: string, options: StateOptions): string[] {
    checkOptions(method, options, ['channel', 'collection']);
    return Object.entries({ ...options, folder: this.folder }).filter(([, value]) => value).map(([name, value]) => `--${name}=${value}`);
  }

  async #cutBlocks(command: string): Promise<Block[]> {
    const answer = await this.#inTurn(() => this.#process.run(['dev', command, '--json']));
    return (JSON.parse(answer) as { blocks: Block[] }).blocks;
  }

  // An empty value removes an attribute.
  #attributeFlags(user: string, attributes: Record<string, string> | undefined): string[] {
    if (attributes === undefined) return [];
    if (typeof attributes !== 'object' || Array.isArray(attributes)) {
      throw new TypeError("attributes must map names to values, as in { role: 'doctor' }");
    }
    const given = new Map(Object.entries(attributes));
    const invalid = [...given.keys()].find((name) => name === '' || name.includes('='));
    if (invalid !== undefined) throw new TypeError(`'${invalid}' cannot be the name of an attribute`);
    const names = new Set([...(this.#attributeNames.get(user) ?? []), ...given.keys()]);
    this.#attributeNames.set(user, names);
    return [...names].map((name) => `--attr=${name}=${given.get(name) ?? ''}`);
  }
}
