import { codeOf } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { NETWORK_KEY } from './constants.ts'
import type { Context } from './context.ts'

/** Records the damage that a read of the network's own repository has met, as a check would. */
export async function recordDamage(
  { store }: Context,
  error: unknown,
  options: AbortOptions,
): Promise<void> {
  if (codeOf(error) !== 'ERR_BACKUP_DAMAGED') return
  const damage = (error as Error).message.replace(/^.*? is damaged: /, '')
  await store.changeItem(await store.target(options), NETWORK_KEY, { damage }, options)
}
