import { privateKeyFromRaw } from '@libp2p/crypto/keys'
import { createFabric, createSystemClock, createSystemRandom, lazyTls } from '@mycelium/fabric'
import { type JoinInit, recoveryOf } from '@mycelium/identity'
import type { AbortOptions } from '@mycelium/interface'
import { withClockSkew } from './join-clock.ts'
import type { NodeParts } from './node-parts.ts'

/**
 * Both sides load TLS during their first dial, which can time out on a busy machine. So a join
 * retries once if a dial fails after at least this long.
 */
const SLOW_DIAL_MS = 3_000

/** Joins a network through a temporary fabric, which is stopped afterwards. */
export async function joinNetwork(
  { membership }: NodeParts,
  token: string,
  { isRejoin = false, ...options }: AbortOptions & { readonly isRejoin?: boolean } = {},
): Promise<void> {
  const deps = { clock: createSystemClock(), random: createSystemRandom() }
  await using fabric = createFabric(deps, {
    privateKey: privateKeyFromRaw(membership.nodePrivateKey()),
    connectionEncrypters: [membership.secure(lazyTls())],
    services: { membership: membership.service },
    listen: [],
    outsideRelays: true,
  })
  await fabric.start(options)
  let mayRedial = true
  const init: JoinInit = {
    ...options,
    dial: async (address, { signal }) => {
      const dial = async (): Promise<unknown> =>
        await fabric.dialAddress?.(address, signal && { signal })
      const since = deps.clock.now()
      await dial().catch((error: unknown) => {
        if (!mayRedial || deps.clock.now() - since < SLOW_DIAL_MS) throw error
        mayRedial = false
        return dial()
      })
    },
  }
  const joined = isRejoin
    ? recoveryOf(membership).rejoin(token, init)
    : membership.join(token, init)
  await joined.catch(async (error: unknown) => {
    throw await withClockSkew(error, { fabric, token, ...options })
  })
}
