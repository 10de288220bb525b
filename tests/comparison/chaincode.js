// node chaincode.js PACKAGE_ID ADDRESS: the chaincode of chaincode.go, with the shim for Node.js.
const timers = require('node:timers/promises');
const shim = require('fabric-shim');

const auditDelayMilliseconds = 1000;

const get = (stub, collection, name) => (collection ? stub.getPrivateData(collection, name) : stub.getState(name));

async function put(stub, collection, name, balance) {
  const value = Buffer.from(String(balance));
  await (collection ? stub.putPrivateData(collection, name, value) : stub.putState(name, value));
}

async function add(stub, collection, name, amount) {
  const stored = await get(stub, collection, name);
  if (stored.length === 0) throw new Error(`there is no account ${name}`);
  await put(stub, collection, name, Number(Buffer.from(stored)) + amount);
}

const functions = {
  async open(stub, collection, ...names) {
    for (const name of names) {
      await put(stub, collection, name, 0);
      await put(stub, '', name, 0);
    }
  },
  async list(stub, collection) {
    const entries = [];
    for await (const row of collection ? stub.getPrivateDataByRange(collection, '', '') : stub.getStateByRange('', '')) {
      entries.push(`${row.key}=${Buffer.from(row.value)}`);
    }
    return entries.join(' ');
  },
  read: get,
  note: (stub, collection, name) => put(stub, collection, name, 0),
  async transfer(stub, collection, from, to, amount) {
    await add(stub, collection, from, -Number(amount));
    await add(stub, collection, to, Number(amount));
    stub.setEvent('transfer', Buffer.alloc(0));
  },
  offers: (stub, collection) => functions.list(stub, collection),
  async offer(stub, collection, standing, single, amount) {
    if (single) await put(stub, collection, single, amount);
    await put(stub, collection, standing, amount);
  },
  async purge(stub, collection, name) {
    await stub.purgePrivateData(collection, name);
  },
  async audit(stub, collection, name) {
    await timers.setTimeout(auditDelayMilliseconds);
    return get(stub, collection, name).catch(() => process.exit(2));
  },
};

async function Invoke(stub) {
  const {fcn, params} = stub.getFunctionAndParameters();
  try {
    return shim.success(Buffer.from((await functions[fcn](stub, ...params)) ?? ''));
  } catch (error) {
    return shim.error(error.message);
  }
}

const [ccid, address] = process.argv.slice(2);
shim.server({Init: async () => shim.success(), Invoke}, {ccid, address}).start();
