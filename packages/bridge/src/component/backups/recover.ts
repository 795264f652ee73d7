/** Joins a bridge in the process of `recover`, which has neither a daemon nor an identity. */
import type { BridgeRecovery } from '@mycelium/backup/component'
import { NotReadyError, type Paths } from '@mycelium/component'
import { type CommandContext, readPassword } from '@mycelium/component/cli'
import { pause } from '@mycelium/interface/system'
import { acceptInvitation } from '../../accept-invitation.ts'
import { createBridge } from '../../bridge.ts'
import type { Bridge } from '../../bridge-types.ts'
import { createBridgeKey } from '../../keys.ts'
import { readToken } from '../../token.ts'
import { openPatientTunnel } from './patient-tunnel.ts'
import { readRecovery, type Recovery, writeRecovery } from './recovery-file.ts'
import { checkOffered } from './store-offer.ts'

const CONNECT_MS_MAX = 30_000
const POLL_INTERVAL_MS = 100

export const joinBridge: BridgeRecovery = async (store, { paths, tokenFile }, context) => {
  const recovery = await pair(paths, tokenFile, context)
  const { key, peer } = recovery
  await using stack = new AsyncDisposableStack()
  const bridge = stack.use(
    createBridge(
      {},
      { key: Buffer.from(key, 'base64'), dial: peer.addresses, peer: peer.fingerprint },
    ),
  )
  await bridge.start()
  await untilConnected(bridge, context.signal)
  checkOffered(store, bridge.offers)
  const { restServer, login } = stack.use(
    await openPatientTunnel((signal) => bridge.connect(store.name, { signal })),
  )
  const opened = stack.move()
  return {
    restServer,
    login,
    handOver: () =>
      writeRecovery(paths, { ...recovery, store: { bridge: store.bridge, name: store.name } }),
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  }
}

/** Uses the token, unless an earlier attempt has done so and none is given. */
async function pair(
  paths: Paths,
  file: string | undefined,
  { signal }: CommandContext,
): Promise<Recovery & { readonly peer: NonNullable<Recovery['peer']> }> {
  const before = await readRecovery(paths)
  if (before?.peer && file === undefined) return { ...before, peer: before.peer }
  const init = { what: 'token of the bridge', flag: '--token-file', file }
  const token = (await readPassword(init, { signal })).reveal()
  readToken(token)
  const recovery = before ?? { key: Buffer.from(createBridgeKey()).toString('base64') }
  // The token works again only with the same key, so the key is stored first.
  await writeRecovery(paths, recovery)
  const peer = await acceptInvitation(
    { token, key: Buffer.from(recovery.key, 'base64') },
    { signal },
  )
  await writeRecovery(paths, { ...recovery, peer })
  return { ...recovery, peer }
}

async function untilConnected(bridge: Bridge, signal: AbortSignal): Promise<void> {
  const until = performance.now() + CONNECT_MS_MAX
  while (bridge.state !== 'connected') {
    await pause(POLL_INTERVAL_MS, signal)
    signal.throwIfAborted()
    if (performance.now() < until) continue
    throw new NotReadyError(
      `the bridge does not connect: ${bridge.lastError?.message ?? 'no answer'}`,
      {
        fix: 'repeat this command, with --token-file if the host has made a newer token',
      },
    )
  }
}
