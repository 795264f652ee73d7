/** The dialing side of pairing: it exchanges a token for a pinned key. */
import { once } from 'node:events'
import { connect } from 'node:net'
import type { AbortOptions, Clock } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { createSystemClock, withTimeout } from '@mycelium/interface/system'
import { type BridgeAddress, formatBridgeAddress } from './addresses.ts'
import { createDialingChannels, DIALER, type DialingInit, INVITEE, LISTENER } from './channels.ts'
import { ANSWER_MS } from './constants.ts'
import { BridgeInvitationError, BridgeUnreachableError } from './errors.ts'
import { fingerprintOfKey } from './keys.ts'
import { decodeToken } from './token.ts'
import { PAIRING_RESULTS, type PairingResult, PURPOSES } from './wire.ts'

/** How long a plain connection may take that only tells whether anything listens. */
const PROBE_MS = 3_000

const REFUSALS: Readonly<Record<Exclude<PairingResult, 'paired'>, string>> = {
  used: 'its token was already used; ask for a new one',
  expired: 'its token has expired; ask for a new one',
  failed: 'the other side could not store it; try again',
}

/** What the dialing side stores, beside its key, to run the bridge. */
export interface AcceptedInvitation {
  /** The fingerprint of the inviting side's key. */
  readonly fingerprint: string
  readonly addresses: readonly BridgeAddress[]
}

/**
 * Uses a token, so that the inviting side pins `key`. Store the key first: after a crash or a lost
 * reply, the call succeeds again with the same key, and with no other.
 *
 * Rejects with `ERR_BRIDGE_TOKEN`, `ERR_BRIDGE_INVITATION` or `ERR_BRIDGE_UNREACHABLE`.
 */
export async function acceptInvitation(
  { token, key }: { readonly token: string; readonly key: Uint8Array },
  { signal = new AbortController().signal }: AbortOptions = {},
): Promise<AcceptedInvitation> {
  const { contents, temporaryKey } = decodeToken(token)
  const { fingerprint, addresses, expiresAt } = contents
  const clock = createSystemClock()
  const own = fingerprintOfKey(key)
  const pairAs = (who: Pick<DialingInit, 'local' | 'key'>): Promise<PairingResult> =>
    withTimeout({ clock, ms: ANSWER_MS, signal }, (limited) =>
      pair(clock, { ...who, peer: fingerprint, addresses }, own, limited),
    )
  let result: PairingResult
  try {
    // If an earlier call has paired, the other side knows only the lasting key.
    result = await pairAs({ local: INVITEE, key: temporaryKey }).catch(() =>
      pairAs({ local: DIALER, key }),
    )
  } catch (cause) {
    const reached = await findListening(addresses, signal)
    signal.throwIfAborted()
    if (clock.unixMs() >= expiresAt) throw new BridgeInvitationError(REFUSALS.expired, { cause })
    if (reached === undefined) {
      const all = addresses.map(formatBridgeAddress).join(', ')
      throw new BridgeUnreachableError(`nothing answers at ${all} (${messageOf(cause)})`, { cause })
    }
    const why = 'the token was already used or replaced, or that port leads to another service'
    const at = formatBridgeAddress(reached)
    throw new BridgeInvitationError(`${at} answers, but ${why}; ask for a new token`, { cause })
  }
  if (result !== 'paired') throw new BridgeInvitationError(REFUSALS[result])
  return { fingerprint, addresses }
}

async function pair(
  clock: Clock,
  init: DialingInit,
  fingerprint: string,
  signal: AbortSignal,
): Promise<PairingResult> {
  const channels = createDialingChannels(clock, init)
  try {
    const channel = await channels.open(LISTENER, PURPOSES.pair, { signal })
    signal.addEventListener('abort', () => channel.abort(signal.reason as Error))
    await channel.send(Buffer.from(fingerprint), { signal })
    const { value } = await channel.receive().next()
    return PAIRING_RESULTS[value?.bytes[0] ?? -1] ?? 'failed'
  } finally {
    await channels.stop()
  }
}

/** Returns an address that accepts TCP connections. A channel's error does not tell that. */
async function findListening(
  addresses: readonly BridgeAddress[],
  signal: AbortSignal,
): Promise<BridgeAddress | undefined> {
  const limited = AbortSignal.any([signal, AbortSignal.timeout(PROBE_MS)])
  const sockets = addresses.map((address) => connect(address).on('error', () => {}))
  const probes = sockets.map(async (socket, index) => {
    await once(socket, 'connect', { signal: limited })
    return addresses[index]
  })
  const reached = await Promise.any(probes).catch(() => undefined)
  for (const socket of sockets) socket.destroy()
  return reached
}
