// Converts between a test's values and the JSON of `grapevine state`.
import { types } from 'node:util';

export interface StateOptions {
  /** The default is a channel that has the chaincode. */
  channel?: string;
  /** A private data collection. The default is the public state. */
  collection?: string;
}

/** Strings and bytes are stored as they are, `null` deletes its key, and other values are stored as JSON. */
export type StateValues = Record<string, unknown> | Map<string, unknown>;

/** Returns the key that a chaincode's `createCompositeKey` makes. */
export const compositeKey = (type: string, attributes: string[]): string => ['', type, ...attributes, ''].join('\0');

function entryOf([key, value]: [string, unknown]): object {
  if (ArrayBuffer.isView(value)) return { key, valueBase64: Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('base64') };
  if (value === null || typeof value === 'string') return { key, value };
  return { key, value: typeof value === 'bigint' ? String(value) : JSON.stringify(value) };
}

/** @internal */
export function encodeState(values: StateValues): string {
  if (typeof values !== 'object' || values === null || Array.isArray(values) || types.isPromise(values)) {
    throw new TypeError("loadState() takes a file's path, or keys with their values, as in { bicycle: { owner: 'Tom' } }");
  }
  const entries = types.isMap(values) ? [...(values as Map<string, unknown>)] : Object.entries(values);
  return JSON.stringify({ keys: entries.map(entryOf) });
}

/** @internal */
export function decodeState(list: string): Map<string, Buffer> {
  const { keys } = JSON.parse(list) as { keys: { key: string; value?: string; valueBase64: string }[] };
  return new Map(keys.map(({ key, value, valueBase64 }) => [key, value === undefined ? Buffer.from(valueBase64, 'base64') : Buffer.from(value)]));
}
