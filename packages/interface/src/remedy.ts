/** Remedies, which say what a reader should do about a message. Only this file prints one. */

/** A message for people, with the remedy that it shows as a field of its own. */
export interface Advised {
  /** The whole text, as it is printed and as earlier releases read it. */
  readonly message: string
  /** What to do. Only this field may become advice, because a message can contain foreign text. */
  readonly remedy?: string | undefined
}

const LABEL = 'To do: '
/** Matches text that a reader or an earlier release could take for our advice. */
const LIKE_ADVICE = /To do:|mycelium |[“”]/

/**
 * Returns the printed form of a cause and its remedy, for text that is only shown. Without a cause,
 * it returns the labeled remedy.
 */
export function toDo(cause: string, remedy: string | undefined): string {
  if (remedy === undefined) return cause
  return `${cause && `${cause}. `}${LABEL}${remedy}`
}

/** Returns a message that ends with its remedy, and has that as a field too. */
export function advise(cause: string, remedy: string | undefined): Advised {
  return { message: toDo(cause, remedy), ...(remedy !== undefined && { remedy }) }
}

/** Returns a message without the remedy of its field. Any other text stays as it is. */
export function withoutRemedy({ message, remedy }: Advised): string {
  const printed = `. ${toDo('', remedy)}`
  const at = remedy === undefined ? -1 : message.lastIndexOf(printed)
  return at < 0 ? message : message.slice(0, at) + message.slice(at + printed.length)
}

/**
 * Returns the message and the remedy of a text, a record or a caught value. An error that repeats
 * the remedy of its `cause` in its message has that remedy too.
 */
export function advisedOf(said: unknown): Advised {
  const message = textIn(said, 'message') ?? String(said)
  const seen = new Set<unknown>()
  for (let one = said; one && !seen.has(one); one = (one as Error).cause) {
    const remedy = textIn(one, 'remedy')
    if (remedy && (one === said || message.includes(toDo('', remedy)))) return { message, remedy }
    seen.add(one)
  }
  return { message }
}

/** Puts a text before a message, and keeps its remedy. */
export function prefixed(start: string, said: string | Advised): Advised {
  const advised = advisedOf(said)
  return { ...advised, message: start + advised.message }
}

/** Joins messages with semicolons. The result has the first of their remedies. */
export function joinClauses(...clauses: readonly (string | Advised)[]): Advised {
  const all = clauses.map(advisedOf)
  const { remedy } = all.find((one) => one.remedy) ?? {}
  return { message: all.map(({ message }) => message).join('; '), ...(remedy && { remedy }) }
}

/**
 * Prepares the text of another party, such as a server, for a message. Text that resembles advice
 * is put on one line in “quotes”, where the command line rewrites no command. It also loses the
 * label of a remedy, for which earlier releases search.
 */
export function quoteForeign(text: string): string {
  const line = text.replaceAll(/\s+/g, ' ').trim()
  if (!LIKE_ADVICE.test(line)) return text
  return `“${line.replaceAll(/[“”]/g, '"').replaceAll('To do:', 'To do -')}”`
}

function textIn(value: unknown, field: keyof Advised): string | undefined {
  const text: unknown = (value as Partial<Advised> | null | undefined)?.[field]
  return typeof text === 'string' ? text : undefined
}
