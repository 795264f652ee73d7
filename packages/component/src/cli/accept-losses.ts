import type { CommandContext } from './context.ts'
import { confirm } from './prompt.ts'

/** Returns true if {@link acceptLosses} would ask. */
export function isAsked(
  { yes }: { readonly yes?: boolean | undefined },
  { isLive }: Pick<CommandContext, 'isLive'>,
): boolean {
  return yes !== true && isLive && process.stdin.isTTY
}

/**
 * Names what a command is about to take away, and asks at a terminal. A script cannot answer and
 * must keep working, so it only gets the warnings. Resolves to false if the user declines.
 */
export async function acceptLosses(
  losses: readonly string[],
  consent: { readonly yes?: boolean | undefined },
  context: Pick<CommandContext, 'isLive' | 'note' | 'signal'>,
): Promise<boolean> {
  for (const loss of losses) context.note(`warning: ${loss}`)
  if (losses.length === 0 || !isAsked(consent, context)) return true
  if (await confirm('Continue?', context, { isRisky: true })) return true
  context.note('Nothing was changed. To go on without a question, give --yes.')
  return false
}
