// What the routes below /ledger/ answer (../ledger_views.h, ../../calls/call_log.h). All texts are what users wrote, and
// must be shown as text. A place is "BLOCK.TRANSACTION".

type Visit = import('./visit.mjs').Visit;
type Content = Node | string | false | undefined;
type Fact = [name: string, ...contents: Content[]];

/** The arguments of a request or of the page's address; an empty one is left out. */
type Query = Record<string, string | number | undefined>;

/** A part of a list. `next` is where the following part begins. */
interface Part<Row> {
  rows: Row[];
  next?: string;
  height?: number;
  first?: number; // the ledger's first block
  unnamed?: number; // private keys that a filter has passed over, because the peer has only their hashes
}

interface Overview {
  explorer?: boolean; // the server is `grapevine explore`
  generation: string; // changes with each start, save and restore
  stamp: number; // changes with the chosen channel's ledgers
  held?: number; // the transactions that wait while `dev hold` holds the blocks
  channels: string[];
  peers: { name: string; height: number }[]; // in the chosen channel
}

/** `build` grows whenever a build has ended. */
type Build = { state: 'current' | 'building' | 'broken'; build: number; failedStep?: 'build' | 'definition' | 'start'; message?: string };

interface Block {
  number: number;
  transactions: number;
  invalid: number;
  time: string; // of its last transaction
  bytes: number;
  configuration: boolean;
  hash: string;
  previousHash: string;
  dataHash: string;
}

interface TransactionRow {
  block: number;
  transaction: number;
  id: string;
  time: string;
  valid: boolean;
  codeName: string;
  creator: string;
  chaincode?: string; // absent in a configuration
  function?: string;
  summary?: string; // of the arguments
  eventName?: string;
  eventPayload?: string;
}

type ActivityRow = Pick<TransactionRow, 'block' | 'transaction' | 'time' | 'valid' | 'chaincode'> & { mspId: string };
type CollectionDefinition = { name: string } & Record<string, string | number | boolean | Record<string, string>>;

/** A key that was read or written. */
interface Access {
  place: string; // chaincode and collection, for the eye
  key: string;
  text: string;
  link?: string; // the key as requests take it; absent if it is a range, a hash, or very long
  chaincode?: string;
  collection?: string;
  version?: string; // the place of the value that was read
  before?: string; // the value that a write replaces
  stale?: boolean;
  changedBy?: string; // the place of the transaction that made it stale
}

/** client/decoding/policy_explainer.h explains it. A private key has its name here if the peer holds it. */
interface PolicyFailure {
  text: string;
  kind?: 'chaincode' | 'collection' | 'key' | 'changedKey';
  failed?: string;
  key?: string;
  keyHash?: string;
  policy?: string;
  endorsedBy?: string[];
  ignored?: string[];
  couldEndorse?: string[];
  note?: string;
}

/** client/decoding/conflict_explainer.h explains it. */
interface Conflict {
  parts: [text: string, link: '' | 'key' | 'changer'][];
  chaincode: string;
  collection?: string;
  link?: string; // the key as requests take it
  changedBy: { block: number; transaction: number };
}

interface Transaction extends TransactionRow {
  definition?: { name: string; version: string; sequence: number; initRequired: boolean; packageId?: string; policy: string;
    endorsementPlugin: string; validationPlugin: string; collections: CollectionDefinition[] };
  update?: { sequence: number; signers: { mspId: string; subject: string }[]; changes: { path: string; removed: string[]; added: string[] }[];
    note?: string; leftOut?: number };
  reasons: string[];
  policyFailure?: PolicyFailure;
  conflicts?: Conflict[];
  conflictNote?: string;
  endorsers: string[];
  arguments: string[];
  reads: Access[];
  writes: Access[];
  response?: string;
  event?: string;
  leftOut?: number;
}

interface Chaincodes {
  chaincodes: string[];
  chaincode: string;
  collections: string[];
}

interface KeyRow {
  key: string;
  link?: string;
  value: string;
  fields?: Record<string, string>; // the members of a JSON object that a query has found
  version: string;
}

/** A key and its changes. It has no value or version if it does not exist, and a change has no value if it deletes. */
interface KeyDetails extends Part<TransactionRow & { value?: string }> {
  key: string;
  value?: string;
  version?: string;
  policy?: string; // the key's own endorsement policy
  first: number; // the ledger's first block
  historyError?: string;
}

interface Found {
  block?: number;
  ids: string[];
  keys: (KeyRow & { chaincode: string; collection?: string })[];
  more?: boolean;
  keysSearched: boolean;
  notSearched: string[];
  next?: string; // the chaincode with which the search of keys continues
}

interface Difference {
  what: string;
  first: string;
  second: string;
}

interface CallRow {
  number: number;
  id: string;
  channel: string;
  time: string;
  kind: 'query' | 'submit' | 'proposal';
  state: 'running' | 'answered' | 'endorsed' | 'submitted' | 'failed' | 'valid' | 'invalid' | 'undone';
  creator: string;
  chaincode: string;
  function: string;
  arguments: string[];
  peers: string[];
  milliseconds: number;
  error?: string;
  remedy?: string;
  warnings?: string[];
  block?: number;
  differences?: Difference[];
  differingPeers?: [string, string];
  checkDifferences?: Difference[]; // between the peer and a new process
  cause?: string;
  panic?: string;
  checking?: boolean; // --check has not ended
  notable?: boolean; // it is kept longer
}

interface Call extends CallRow {
  transient?: string[];
  reads?: Access[];
  writes?: Access[];
  response?: string;
  event?: string;
  output?: string;
  queries?: QueryPlan[];
  leftOut?: number;
  detailsDropped?: boolean;
  purged?: boolean;
}

/** peer/services/queries/direct_query.h explains these two. */
type QueryPlan = { index?: string; scan: boolean; documentsRead: number };
type QueryPart = QueryPlan & { entries: KeyRow[]; keepsIndexes: boolean; suggestedIndex?: string; sortLacksIndex?: boolean; bookmark?: string };

type Collection = { name: string; policy: string; blockToLive: number; memberOnlyRead: boolean; memberOnlyWrite: boolean };
/** There are no rows if the peer keeps no indexes for the chaincode. */
type Indexes = { rows?: { name: string; fields: string[]; collection: string }[] };
type Definition = { name: string; committed: { version: string; sequence: number; policy: string; collectionDetails?: Collection[]; approvals: Record<string, boolean> } };
type Members = { consensus: string; discoveryError?: string; rows: { mspId: string; peers?: { endpoint: string; height: number }[]; anchors?: string[]; orderers?: string[] }[] };
type Users = { users: { name: string; mspId: string; domain: string }[]; peers: Record<string, string> };

/** The first argument is the function. All arguments and transient values are in base64. */
type CallInput = { arguments: string[]; transient: Record<string, string>; init: boolean };
type SentCall = CallInput & { chaincode: string; mspId: string; user: string; endorsers: string[]; submit: boolean };
/** A transaction has no block and code yet if blocks are held. */
type CallResult = { result: string; id?: string; block?: number; codeName?: string };
type ContractFunction = { name: string; parameters: string[]; evaluates: boolean };

interface CallChanges {
  next: string;
  first: number;
  firstNotable: number;
  refusals: string[]; // why Fabric would refuse chaincodes
  reset?: boolean;
  calls: CallRow[];
}
