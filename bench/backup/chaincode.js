// The chaincode of run.sh. Each key has a private value, and its digest as the public one.
'use strict';
const { createHash } = require('node:crypto');
const { Contract } = require('fabric-contract-api');

const digest = (value) => (value.length > 0 ? createHash('sha256').update(value).digest('hex') : 'none');

class Secrets extends Contract {
  async Put({ stub }, key) {
    const value = stub.getTransient().get('value');
    await stub.putState(key, Buffer.from(digest(value)));
    await stub.putPrivateData('secrets', key, value);
  }

  async Purge({ stub }, key) {
    await stub.putState(key, Buffer.from('none'));
    await stub.purgePrivateData('secrets', key);
  }

  // Returns the digest for each key, if the private value agrees with it.
  async Read({ stub }, keys) {
    const digests = [];
    for (const key of keys.split(' ')) {
      const found = await stub.getPrivateData('secrets', key).then(digest, () => 'missing');
      digests.push(found === String(await stub.getState(key)) ? found : `wrong:${found}`);
    }
    return digests.join(' ');
  }
}

module.exports.contracts = [Secrets];
