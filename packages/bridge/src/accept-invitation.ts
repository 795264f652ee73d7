/** The dialing side of pairing: it exchanges a token for a pinned key. */
import { once } from 'node:events'
import { connect } from 'node:tls'
import type { AbortOptions, Clock } from '@mycelium/interface'
import { checkReleasedOptions } from '@mycelium/interface/arguments'
import { messageOf } from '@mycelium/interface/errors'
import { openSocket } from '@mycelium/interface/net'
import { createSystemClock, withTimeout } from '@mycelium/interface/system'
import { fingerprintOf } from '@mycelium/rhizomorph'
import { type BridgeAddress, formatBridgeAddress } from './addresses.ts'
import { createDialingChannels, DIALER, type DialingInit, INVITEE, LISTENER } from './channels.ts'
import { ANSWER_MS } from './constants.ts'
import { BridgeInvitationError, BridgeUnreachableError } from './errors.ts'
import { createBridgeKey, credentialsOf, fingerprintOfKey } from './keys.ts'
import { decodeToken } from './token.ts'
import { PAIRING_RESULTS, type PairingResult, PURPOSES } from './wire.ts'

/** How long a handshake may take that only tells who listens. */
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
  init: { readonly token: string; readonly key: Uint8Array },
  { signal = new AbortController().signal }: AbortOptions = {},
): Promise<AcceptedInvitation> {
  checkReleasedOptions('acceptInvitation', init, { token: 'string', key: 'bytes' })
  const { token, key } = init
  const { contents, temporaryKey } = decodeToken(token)
  const { fingerprint, addresses, expiresAt } = contents
  const clock = createSystemClock()
  const own = fingerprintOfKey(key)
  const pairAs = (who: Pick<DialingInit, 'local' | 'key'>): Promise<PairingResult> =>
    withTimeout({ clock, ms: ANSWER_MS, signal }, (limited) =>
      pair(clock, { ...who, peer: fingerprint, addresses }, own, limited),
    )
  // If an earlier call has paired, the other side knows only the lasting key.
  const attempt = (): Promise<PairingResult> =>
    pairAs({ local: INVITEE, key: temporaryKey }).catch(() => pairAs({ local: DIALER, key }))
  const result = await attempt().catch(async (cause: unknown) => {
    const found = await findFingerprints(addresses, signal)
    signal.throwIfAborted()
    if (clock.unixMs() >= expiresAt) return 'expired'
    // The inviting side answers now, so only a refused key can make a second attempt fail.
    if (found.includes(fingerprint)) return await attempt().catch(() => 'used' as const)
    const all = addresses.map(formatBridgeAddress).join(', ')
    if (found.length === 0) {
      const why = `nothing answers at ${all} (${messageOf(cause)}); the token stays valid`
      throw new BridgeUnreachableError(why, { cause })
    }
    const why = 'the token was replaced, or that port leads to another service'
    throw new BridgeInvitationError(`${all} answers with another key: ${why}`, { cause })
  })
  signal.throwIfAborted()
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

/** Returns the keys with which the addresses answer TLS. A channel's error does not tell that. */
async function findFingerprints(
  addresses: readonly BridgeAddress[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const limited = AbortSignal.any([signal, AbortSignal.timeout(PROBE_MS)])
  // The inviting side asks for a certificate, and this one tells it nothing.
  const { certificate: cert, privateKey: key } = credentialsOf(createBridgeKey())
  const probes = addresses.map(async ({ host, port }) => {
    const tcp = await openSocket({ host, port }, { signal: limited }).catch(() => undefined)
    if (tcp === undefined) return []
    const socket = connect({ socket: tcp, cert, key, rejectUnauthorized: false })
    try {
      await once(
        socket.on('error', () => {}),
        'secureConnect',
        { signal: limited },
      )
      const certificate = socket.getPeerX509Certificate()
      return certificate === undefined ? [] : [fingerprintOf(certificate)]
    } catch {
      return []
    } finally {
      socket.destroy()
    }
  })
  return (await Promise.all(probes)).flat()
}
