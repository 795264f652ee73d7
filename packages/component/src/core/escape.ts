/** Keeps whoever writes a text from controlling the terminal of whoever reads it. */

/** Matches control characters, line separators, and the marks that reverse the rest of a line. */
const CONTROL = /[\p{Cc}\u2028-\u202e\u2066-\u2069]/gu
/** Matches line breaks, tabs and colors, none of which changes what is on the screen already. */
const LAYOUT = /(\r?\n|\t|\u001b\[[\d;:]*m)/

/**
 * Escapes control characters and line breaks as `\uXXXX`. Applying it twice changes nothing, and
 * JSON keeps its value. A command needs it only for what it prints without its context.
 */
export function inOneLine(text: string): string {
  return text.replaceAll(
    CONTROL,
    (control) => `\\u${control.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}

/** Like {@link inOneLine}, but keeps line breaks, tabs and colors. */
export function keepingLayout(text: string): string {
  return text
    .split(LAYOUT)
    .map((part, at) => (at % 2 === 0 ? inOneLine(part) : part))
    .join('')
}
