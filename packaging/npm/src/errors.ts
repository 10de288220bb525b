// Explains the errors of Fabric's gateway client, and leaves the errors themselves as they are.

/** @internal For the error of a call, this has a function that returns the output of `grapevine tx --json`. */
export const failedCalls = new WeakMap<object, () => string>();

function explanationsOf(error: object): string[] {
  try {
    const { call = {} } = JSON.parse(failedCalls.get(error)?.() ?? '{}') as { call?: Record<string, string> };
    return ['panic', 'cause', 'remedy'].filter((name) => call[name]).map((name) => `${name}: ${call[name]}`);
  } catch {
    return []; // The network has stopped, or the call has not reached it.
  }
}

/**
 * Returns the text of an error together with what the peers have answered, which has the chaincode's own message. While the
 * network runs, it adds the remedy that the network's output has for a call of `user.contract()`.
 */
export function message(error: unknown): string {
  if (typeof error !== 'object' || error === null) return String(error ?? '');
  const { message: text, details } = error as { message?: string; details?: { mspId: string; message: string }[] };
  const answers = Array.isArray(details) ? details.map((answer) => `${answer.mspId}: ${answer.message}`) : [];
  return [text, ...answers, ...explanationsOf(error)].join('\n');
}
