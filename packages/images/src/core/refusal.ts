/** An option with which a refused import is worth retrying. */
export type ImportHint = { readonly format: 'raw' | 'qcow2' } | { readonly rootDevice: string }

/** The advice for a disk that our kernel cannot boot. */
export const BY_OWN_LOADER = 'to boot it by its own loader, give --boot auto instead of --format'

/** Thrown for broken or hostile input. The caller adds the input's name. */
export class Refusal extends Error {
  override get name(): 'Refusal' {
    return 'Refusal'
  }
  readonly hint: ImportHint | undefined
  constructor(message: string, options: ErrorOptions & { readonly hint?: ImportHint } = {}) {
    super(message, options)
    this.hint = options.hint
  }
}

/** Quotes untrusted text for a message, truncated and on one line. */
export function quoted(text: string): string {
  return JSON.stringify(text.length > 100 ? `${text.slice(0, 100)}...` : text)
}

/** Quotes the first few of several untrusted texts. */
export function listed(texts: readonly string[]): string {
  const first = texts.slice(0, 8).map(quoted)
  return [...first, ...(texts.length > first.length ? ['...'] : [])].join(', ')
}
