// runner.mjs CHAINCODE: a test runner, as an ES module, that never calls stop(). It has no more to do when its input ends.
import { start } from 'grapevine-fabric';

const network = await start({ chaincodes: { assets: process.argv[2] }, organizations: 1, log: console.log });
const alice = await network.user('alice', { role: 'doctor' });
await alice.contract('assets').submitTransaction('Create', 'bicycle');
console.log('committed');
process.stdin.resume();
