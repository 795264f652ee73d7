/**
 * Compose lets a quoted text, or a list or mapping in brackets, continue at any indentation. The
 * YAML standard, which our parser follows, wants those lines indented further than their key.
 */

/** The start of a line: its indentation and dashes, a key, and the value's anchor or tag. */
const LINE_START =
  /( *(?:- +)*)((?:"[^"\n]*"|'[^'\n]*'|[^\s"'[{#][^\n#]*?) ?:(?: +|$))?(?:[&!]\S*(?: +|$))*/my
const QUOTED = /"(?:[^"\\]|\\.)*"|'(?:[^']|'')*'/
const PLAIN = /[^\s"'[\]{},:](?:[^\s[\]{},:]|:(?=[^\s[\]{},])|[ \t]+(?=[^\s#]))*/
/** A token in brackets: a quoted text, a comment, a plain text, or any other character. */
const TOKEN = new RegExp(`${QUOTED.source}|#[^\\n]*|${PLAIN.source}|.`, 'sy')
const LINE_REST = /[ \t]*(?:#.*)?$/my
/** The deepest key whose lines are indented. It bounds how much a text can grow. */
const COLUMN_MAX = 64

/** Indents such lines. Their meaning and the line numbers stay the same. */
export function indentContinuations(text: string): string {
  const parts: string[] = []
  /** The column of the key or dash that the next value belongs to. */
  let parent = -1
  let isInScalar = false
  for (let start = 0; start < text.length;) {
    let end = lineEndOf(text, start)
    let lines = text.slice(start, end)
    const indent = lines.search(/\S/)
    isInScalar &&= indent < 0 || indent > parent
    if (!isInScalar && indent >= 0) {
      const [head = '', lead = '', key] = matchAt(LINE_START, text, start) ?? []
      if (key !== undefined) parent = lead.length
      else if (lead.includes('-')) parent = lead.lastIndexOf('-')
      const valueStart = start + head.length
      if (/["'[{]/.test(text.charAt(valueStart))) {
        const valueEnd = endOfValue(text, valueStart)
        if (valueEnd === undefined) return parts.join('') + text.slice(start)
        end = lineEndOf(text, valueEnd)
        lines = indented(text.slice(start, end), parent)
      } else isInScalar = parent >= 0 && !matchAt(LINE_REST, text, valueStart)
    }
    parts.push(lines)
    start = end
  }
  return parts.join('')
}

function matchAt(pattern: RegExp, text: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at
  return pattern.exec(text)
}

const lineEndOf = (text: string, at: number): number => text.indexOf('\n', at) + 1 || text.length

/** Returns where a value in quotes or brackets ends, or undefined if no line ends with it. */
function endOfValue(text: string, start: number): number | undefined {
  let [at, depth] = [start, 0]
  do {
    const [token] = matchAt(TOKEN, text, at) ?? []
    if (token === undefined || token === '"' || token === "'") return undefined
    if (token === '[' || token === '{') depth++
    else if (token === ']' || token === '}') depth--
    at += token.length
  } while (depth > 0)
  return matchAt(LINE_REST, text, at) ? at : undefined
}

function indented(lines: string, parent: number): string {
  if (parent > COLUMN_MAX) return lines
  return lines.replaceAll(/(?<=\n) *(?=[^\n])/g, (spaces) => spaces.padEnd(parent + 1))
}
