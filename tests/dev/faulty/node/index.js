// A chaincode with one mistake in each function. go/main.go has the same functions.
'use strict';
const crypto = require('node:crypto');
const { Contract } = require('fabric-contract-api');

let count = 0;

class Faulty extends Contract {
  async Put({ stub }, key, value) {
    await stub.putState(key, Buffer.from(value));
  }

  async Get({ stub }, key) {
    return (await stub.getState(key)).toString();
  }

  async Refuse({ stub }, key) {
    await stub.getState(key);
    throw new Error('the price is too low');
  }

  async Clock({ stub }) {
    const now = BigInt(Math.round((performance.timeOrigin + performance.now()) * 1000));
    await stub.putState('stamp', Buffer.from(`{"at":${now}}`));
  }

  async RandomKey({ stub }) {
    await stub.putState(stub.createCompositeKey('order', [crypto.randomUUID()]), Buffer.from('new'));
  }

  async RandomEvent({ stub }) {
    stub.setEvent('drawn', Buffer.from(crypto.randomUUID()));
  }

  async Count() {
    return `${++count}`;
  }

  async Forget({ stub }) {
    ['a', 'b'].forEach(async (key) => {
      await stub.getState(key).then(() => stub.putState(key, Buffer.from('lost'))).catch(() => {});
    });
  }

  // This function hides the peer's error.
  async Search({ stub }) {
    await stub.getQueryResult('{"selector":{}}').catch(() => Promise.reject(new Error('no luck')));
  }

  async Secret({ stub }) {
    await stub.putPrivateData('prices', 'a', Buffer.from('1'));
  }

  async Spin() {
    console.log('spinning');
    for (;;);
  }
}

exports.contracts = [Faulty];
