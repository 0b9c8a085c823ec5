/** Control characters, line separators and the characters that change the direction of text. */
const INTERPRETED_CHARACTERS = /[\p{Cc}\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/gu;

/** Makes text from a server or a file safe to print on one line: whatever a terminal may interpret becomes `\uXXXX`. */
export function terminalText(text: string): string {
  return text.replace(
    INTERPRETED_CHARACTERS,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** One line of JSON that is safe to print, and that parses to the same data. */
export function terminalJson(data: unknown): string {
  return terminalText(JSON.stringify(data));
}
