import { type CommandContext, confirm } from '@mycelium/component/cli'
import type { Answer } from './core/setup-plan.ts'

/** Resolves to whether an offer is accepted, and asks its question if that is still open. */
export async function isAccepted(
  answer: Answer,
  question: string,
  context: Pick<CommandContext, 'signal'>,
): Promise<boolean> {
  return answer === 'ask' ? await confirm(question, context) : answer !== false
}
