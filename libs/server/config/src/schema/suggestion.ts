/** Finds the known name that a mistyped one most likely meant, if any is close enough. */
export function suggest(name: string, known: readonly string[], maxEdits?: number): string | undefined {
  const wanted = normalise(name);
  let best: string | undefined;
  let bestDistance = (maxEdits ?? Math.floor(wanted.length / 3)) + 1;
  for (const candidate of known) {
    const distance = editDistance(wanted, normalise(candidate));
    if (distance < bestDistance) {
      best = candidate;
      bestDistance = distance;
    }
  }
  return best;
}

/** Returns ` (did you mean "x"?)`, or an empty string. */
export function suggestionText(name: string, known: readonly string[]): string {
  const suggestion = suggest(name, known);
  return suggestion === undefined ? '' : `; did you mean "${suggestion}"?`;
}

/** Makes `respPort`, `resp-port` and `resp_port` compare as equal. */
function normalise(name: string): string {
  return name
    .slice(0, 64)
    .replace(/[A-Z]/g, (letter) => `_${letter}`)
    .replaceAll('-', '_')
    .toLowerCase();
}

/** Computes the Levenshtein distance, keeping one row of the table. */
function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, i) => i);
  for (let i = 1; i <= a.length; i++) {
    const next = [i];
    for (let j = 1; j <= b.length; j++) {
      const substituted = row[j - 1] + (a[i - 1] === b[j - 1] ? 0 : 1);
      next.push(Math.min(substituted, row[j] + 1, next[j - 1] + 1));
    }
    row = next;
  }
  return row[b.length];
}
