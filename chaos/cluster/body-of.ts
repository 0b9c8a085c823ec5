const ANSWER_LIMIT_MS = 2_000;

/** Returns the body of a page, or undefined if the server replies with an error or not in time. */
export async function bodyOf(url: string): Promise<string | undefined> {
  try {
    const answer = await fetch(url, { signal: AbortSignal.timeout(ANSWER_LIMIT_MS), headers: { connection: 'close' } });
    const body = await answer.text();
    return answer.ok ? body : undefined;
  } catch {
    return undefined;
  }
}
