/** Formats log events as sentences for a terminal. */
import type { EventWords } from '@mycelium/component/core'
import { toDo } from '@mycelium/interface/errors'

type Fields = Readonly<Record<string, unknown>>

/**
 * Returns the sentence for an event, or its name and fields if it has no sentence.
 *
 * @returns undefined if the event is hidden on terminals
 */
export function eventSentence(
  event: string,
  fields: Fields,
  words: readonly EventWords[],
): string | undefined {
  if (words.some(({ untold }) => untold?.includes(event))) return undefined
  const texts = Object.entries(fields).map(([name, value]) => [name, text(value)] as const)
  const sentence = words.find(({ sentences = {} }) => Object.hasOwn(sentences, event))?.sentences?.[
    event
  ]
  if (sentence !== undefined) return sentence(Object.fromEntries(texts))
  const details = texts.filter(([name]) => name !== 'fix').map((field) => field.join(' '))
  const what = [event, ...(details.length > 0 ? [details.join(', ')] : [])].join(': ')
  return typeof fields['fix'] === 'string' && fields['fix'] !== ''
    ? toDo(what, fields['fix'])
    : what
}

function text(value: unknown): string {
  return typeof value === 'string' ? value : (JSON.stringify(value) ?? '')
}
