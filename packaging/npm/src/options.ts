// The options of start(), and the arguments of `grapevine dev` that they stand for.

/** docs/develop/checking.md explains each kind. */
export type FindingKind =
  | 'package' | 'sort-without-index' | 'not-deterministic' | 'read-after-write' | 'private-data-in-block' | 'dropped-write' | 'dropped-event'
  | 'late-request' | 'ignored-limit' | 'cut-query' | 'query-from-memory' | 'hot-key' | 'phantom-read' | 'unrepeated-query'
  | 'reads-clock' | 'reads-random' | 'opens-connection' | 'missing-file' | 'ignored-error' | 'fails-at-one-peer' | 'stuck'
  | 'returned-error' | 'shared-field' | 'outdated-lock' | 'jar-name' | 'stale-output' | 'query-without-index' | 'dropped-policy';

export interface ChaincodeOptions {
  /** A folder with a chaincode in Go, JavaScript, TypeScript or Java, or a program. */
  path: string;
  /** The default is the first channel. */
  channel?: string;
  /** The endorsement policy, such as `OR('Org1MSP.peer')`. The default is a majority of the organisations. */
  policy?: string;
  /** The file with the private data collections. The default is collections_config.json in `path`. */
  collections?: string;
  /** Whether it is deployed as a service, so that `check` does not ask whether Fabric could build and start it. */
  service?: boolean;
  /** The findings of `check` that are no mistakes here, each a kind, or a kind with a function or a line: `'hot-key:Mint'`, `'reads-clock:index.js:7'`. */
  accept?: (FindingKind | `${FindingKind}:${string}`)[];
}

export interface StartOptions {
  /** The chaincodes by name, each a path or a description. */
  chaincodes?: Record<string, string | ChaincodeOptions>;
  /** A folder that gets the coverage of each chaincode when the network stops. */
  coverage?: string;
  /** The network's description. The default is grapevine-dev.yaml in `cwd`, if there is one. */
  file?: string;
  /** The number of organisations, or their MSP ids. The default is Org1MSP and Org2MSP. */
  organizations?: number | string[];
  /** The default is mychannel. */
  channels?: string[];
  /** Whether rich queries are answered, as by peers with CouchDB. */
  couchdb?: boolean;
  /** @deprecated It has no effect, because calls always fail after an edit that does not build. */
  staleCode?: boolean;
  /**
   * Whether `stop()` rejects if a transaction is not deterministic, or if Fabric would refuse a chaincode or a query.
   * With `'strict'` it also rejects after a warning, and if no transaction was submitted.
   */
  check?: boolean | 'strict';
  /** Further arguments of `grapevine dev`, such as `['--block-time', '2s']`. */
  args?: string[];
  /** The folder that relative paths start from. The default is the working folder. */
  cwd?: string;
  /** Receives each line that builds, chaincodes and peers write. The default writes it to the standard error. */
  log?: (line: string) => void;
  /** Whether the default `log` writes only warnings at once, and the other lines if the test's process ends with a failure. */
  quiet?: boolean;
  /** Cancels the start. It has no effect on a network that has started. */
  signal?: AbortSignal;
}

/** @internal Throws for a misspelt option, which would otherwise be ignored without a word. */
export function checkOptions(what: string, options: unknown, known: string[]): void {
  if (typeof options !== 'object' || options === null || Array.isArray(options)) {
    throw new TypeError(`${what} takes an object with the options ${known.join(', ')}`);
  }
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown !== undefined) throw new TypeError(`${what} has no option '${unknown}'; it has ${known.join(', ')}`);
}

function chaincodeArguments(name: string, given: string | ChaincodeOptions): string[] {
  const chaincode = typeof given === 'string' ? { path: given } : given;
  checkOptions(`chaincode ${name}`, chaincode, ['path', 'channel', 'policy', 'collections', 'service', 'accept']);
  const { path, channel, policy, collections, service, accept = [] } = chaincode;
  if (!path) throw new TypeError(`chaincode ${name} needs a path`);
  if (!Array.isArray(accept)) throw new TypeError(`accept of chaincode ${name} must be an array of strings`);
  return [
    `--chaincode=${name}${channel ? `@${channel}` : ''}=${path}`,
    ...(policy ? [`--policy=${name}=${policy}`] : []),
    ...(collections ? [`--collections=${name}=${collections}`] : []),
    ...(service ? [`--service=${name}`] : []),
    ...accept.map((finding) => `--accept=${name}=${finding}`),
  ];
}

/** @internal */
export function argumentsOf(options: StartOptions): string[] {
  checkOptions('start()', options, ['chaincodes', 'file', 'organizations', 'channels', 'couchdb', 'check', 'args', 'cwd', 'log', 'signal', 'coverage', 'staleCode', 'quiet']);
  const { chaincodes = {}, file, organizations = [], channels = [], couchdb, check, args = [] } = options;
  if (typeof chaincodes !== 'object' || Array.isArray(chaincodes)) {
    throw new TypeError("chaincodes must map names to paths, as in { assets: './chaincode' }");
  }
  for (const [name, list] of Object.entries({ channels, args })) {
    if (!Array.isArray(list)) throw new TypeError(`${name} must be an array of strings`);
  }
  return [
    ...Object.entries(chaincodes).flatMap(([name, chaincode]) => chaincodeArguments(name, chaincode)),
    ...(options.coverage ? [`--coverage=${options.coverage}`] : []),
    ...(file ? [`--file=${file}`] : []),
    ...(Array.isArray(organizations) ? organizations.map((id) => `--org=${id}`) : [`--orgs=${organizations}`]),
    ...channels.map((name) => `--channel=${name}`),
    ...(couchdb ? ['--couchdb'] : []),
    ...(check ? [check === 'strict' ? '--strict' : '--check'] : []),
    ...args,
  ];
}
