/** Asks the user questions at a terminal. */
import type { CommandContext } from './context.ts'
import { inOneLine } from '../core/escape.ts'

type Asker = Pick<CommandContext, 'signal'>

/**
 * Prints a question to standard error and reads one line. Resolves to undefined at the end of the
 * input. Rejects with the signal's reason, as after Ctrl-C.
 */
export async function prompt(question: string, { signal }: Asker): Promise<string | undefined> {
  // Every command loads this file, and few of them ask.
  const { createInterface } = await import('node:readline')
  process.stderr.write(`${inOneLine(question)} `)
  const answers = createInterface({ input: process.stdin, terminal: false, signal })
  const isOver = process.stdin.readableEnded || signal.aborted
  const answer = isOver ? undefined : await answers[Symbol.asyncIterator]().next()
  answers.close()
  if (answer?.done === false) return answer.value.trim()
  process.stderr.write('\n')
  signal.throwIfAborted()
  return undefined
}

/**
 * Asks a question. Enter counts as yes, unless the action is risky. Anything else but a clear yes
 * counts as no.
 */
export async function confirm(
  question: string,
  asker: Asker,
  { isRisky = false }: { readonly isRisky?: boolean } = {},
): Promise<boolean> {
  const answer = await prompt(`${question} ${isRisky ? '[y/N]' : '[Y/n]'}`, asker)
  return answer === '' ? !isRisky : /^(?:y|yes)$/i.test(answer ?? '')
}
