import type { ResultOf } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import type { Accounts } from '../../core/accounts.ts'
import { delegationsIn } from '../../core/delegations.ts'
import type { Commands } from '../commands.ts'
import type { Context } from '../context.ts'

/** Removes people or keys by `change`, and names the delegations that end with them. */
export async function revoke(
  { store, clock }: Context,
  change: (now: Accounts) => Accounts,
  options: AbortOptions,
): Promise<ResultOf<Commands['key.remove']>> {
  const namesIn = (accounts: Accounts): Set<string> =>
    new Set(delegationsIn(accounts, clock.unixMs()).map(({ name }) => name))
  let delegations: string[] = []
  await store.change((now) => {
    const after = change(now)
    delegations = [...namesIn(now).difference(namesIn(after))]
    return after
  }, options)
  return delegations.length > 0 ? { delegations } : {}
}
