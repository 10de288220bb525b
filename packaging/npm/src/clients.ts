// Connects Fabric's gateway client to the peers of a network, with one gRPC connection to each.
import { createPrivateKey } from 'node:crypto';
import * as grpc from '@grpc/grpc-js';
import { connect, type Contract, type Network as Channel, type Proposal, signers } from '@hyperledger/fabric-gateway';
import { failedCalls } from './errors';
import type { Layout, Peer } from './layout';
import { checkOptions } from './options';

// Fabric's peers have the same limit.
const MAX_MESSAGE_BYTES = 100 * 1024 * 1024;

export interface ContractOptions {
  /** The default is a channel that has the chaincode. */
  channel?: string;
  /** The name of the contract, in a chaincode that has several. */
  contract?: string;
}

export interface User {
  readonly name: string;
  readonly mspId: string;
  /** The certificate and the private key in PEM, for a client of your own. */
  readonly certificate: string;
  readonly privateKey: string;
  /** Returns the `Contract` of Fabric's gateway client, through a peer of the user's organisation. */
  contract(chaincode: string, options?: ContractOptions): Contract;
  /** Returns the `Network` of Fabric's gateway client, which has the events. The default is the user's first channel. */
  channel(name?: string): Channel;
}

// Fabric's client takes a proposal's timestamp from `new Date()`. It builds proposals synchronously, so no other code
// sees the replacement.
function withDate<T>(time: number | undefined, build: () => T): T {
  if (time === undefined) return build();
  const original = globalThis.Date;
  globalThis.Date = new Proxy(original, { construct: () => new original(time) });
  try {
    return build();
  } finally {
    globalThis.Date = original;
  }
}

/** @internal */
export class Clients {
  /** The timestamp of proposals in milliseconds. Without one they have the real time. */
  time?: number;
  private readonly connections = new Map<string, grpc.Client>();
  private isClosed = false;

  constructor(private readonly layout: Layout, private readonly describeCall: (id: string) => string) {}

  user(mspId: string, name: string): User {
    const { certificate, key } = this.layout.credentials(mspId, name);
    const identity = { mspId, credentials: certificate };
    const signer = signers.newPrivateKeySigner(createPrivateKey(key));
    const channel = (channelName = this.layout.channelFor(mspId)) => {
      const client = this.connection(this.layout.peerFor(mspId, channelName));
      return connect({ client, identity, signer }).getNetwork(channelName);
    };
    const contract = (chaincode: string, options: ContractOptions = {}) => {
      checkOptions('contract()', options, ['channel', 'contract']);
      const made = channel(options.channel ?? this.layout.channelFor(mspId, chaincode)).getContract(chaincode, options.contract);
      // All methods that submit or evaluate call this one.
      const newProposal = made.newProposal.bind(made);
      made.newProposal = (...args) => this.noteFailures(withDate(this.time, () => newProposal(...args)));
      return made;
    };
    return { name, mspId, certificate: certificate.toString(), privateKey: key.toString(), contract, channel };
  }

  close(): void {
    this.isClosed = true;
    for (const client of this.connections.values()) client.close();
  }

  private noteFailures(proposal: Proposal): Proposal {
    const note = (error: object) => {
      failedCalls.set(error, () => this.describeCall(proposal.getTransactionId()));
      throw error;
    };
    const [evaluate, endorse] = [proposal.evaluate.bind(proposal), proposal.endorse.bind(proposal)];
    proposal.evaluate = (options) => evaluate(options).catch(note);
    proposal.endorse = (options) => endorse(options).catch(note);
    return proposal;
  }

  private connection(peer: Peer): grpc.Client {
    if (this.isClosed) throw new Error('the development network has stopped');
    let client = this.connections.get(peer.name);
    if (!client) {
      const root = this.layout.tlsRoot(peer);
      const credentials = root ? grpc.credentials.createSsl(root) : grpc.credentials.createInsecure();
      client = new grpc.Client(this.layout.address(peer), credentials, {
        // TLS takes no IP address as a server's name, and every peer's certificate has this name.
        'grpc.ssl_target_name_override': 'localhost',
        'grpc.enable_http_proxy': 0,
        'grpc.max_receive_message_length': MAX_MESSAGE_BYTES,
      });
      this.connections.set(peer.name, client);
    }
    return client;
  }
}
