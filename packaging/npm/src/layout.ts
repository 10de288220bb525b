// The organisations, peers and channels of a running network, as src/tools/dev/stored_plan.cc writes them, and the places
// of their keys.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import * as path from 'node:path';

export interface Peer {
  name: string;
  mspId: string;
  port: number;
}

interface Plan {
  tls: boolean;
  listen?: string;
  organizations: { mspId: string; folder: string; keyFile: string; users: string[] }[];
  peers: Peer[];
  channels: { name: string; members: string[]; peers: string[] }[];
  chaincodes: { name: string; channel: string }[];
}

function required<T>(value: T | undefined, problem: string): T {
  if (value === undefined) throw new Error(problem);
  return value;
}

export class Layout {
  private readonly plan: Plan;

  constructor(private readonly folder: string) {
    this.plan = JSON.parse(readFileSync(path.join(folder, 'grapevine-dev', 'network.json'), 'utf8')) as Plan;
  }

  /** Returns the user that applications act as: the first one after Admin. */
  defaultUser(mspId: string): string {
    const { users } = this.organization(mspId);
    return users[1] ?? users[0];
  }

  hasUser(mspId: string, name: string): boolean {
    return existsSync(this.userFolder(mspId, name));
  }

  credentials(mspId: string, name: string): { certificate: Buffer; key: Buffer } {
    const folder = this.userFolder(mspId, name);
    const [certificate] = readdirSync(path.join(folder, 'signcerts'));
    return {
      certificate: readFileSync(path.join(folder, 'signcerts', certificate)),
      key: readFileSync(path.join(folder, 'keystore', this.organization(mspId).keyFile)),
    };
  }

  /** Returns where this machine reaches a peer. */
  address(peer: Peer): string {
    const { listen } = this.plan;
    return `${listen && listen !== '0.0.0.0' ? listen : 'localhost'}:${peer.port}`;
  }

  /** Returns nothing in a network without TLS. */
  tlsRoot(peer: Peer): Buffer | undefined {
    const { folder } = this.organization(peer.mspId);
    if (!this.plan.tls) return undefined;
    return readFileSync(path.join(this.folder, folder, 'tlsca', `tlsca.${path.basename(folder)}-cert.pem`));
  }

  /** Returns the organisation's first channel, preferring those that have the chaincode if one is named. */
  channelFor(mspId: string, chaincode?: string): string {
    const { channels, chaincodes } = this.plan;
    const defined = channels.filter(({ name }) => chaincodes.some((one) => one.name === chaincode && one.channel === name));
    const candidates = defined.length > 0 ? defined : channels;
    return (candidates.find(({ members }) => members.includes(mspId)) ?? candidates[0]).name;
  }

  /** Returns the organisation's first peer in the channel, else the channel's first peer. */
  peerFor(mspId: string, channel: string): Peer {
    const { channels, peers } = this.plan;
    const found = channels.find(({ name }) => name === channel);
    const names = required(found, `the network has no channel '${channel}'; it has ${channels.map(({ name }) => name).join(', ')}`).peers;
    const joined = names.flatMap((name) => peers.filter((peer) => peer.name === name));
    return joined.find((peer) => peer.mspId === mspId) ?? joined[0];
  }

  private organization(mspId: string): Plan['organizations'][number] {
    return required(this.plan.organizations.find((one) => one.mspId === mspId), `the network has no organisation '${mspId}'`);
  }

  private userFolder(mspId: string, name: string): string {
    const { folder } = this.organization(mspId);
    return path.join(this.folder, folder, 'users', `${name}@${path.basename(folder)}`, 'msp');
  }
}
