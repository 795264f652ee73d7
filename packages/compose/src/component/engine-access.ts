/** Connects a daemon to a project's container engine over mutual TLS. */
import { once } from 'node:events'
import type { Duplex } from 'node:stream'
import { connect } from 'node:tls'
import { codeOf, NotReadyError } from '@mycelium/component'
import { ENGINE_PORT, engineFingerprint } from '@mycelium/images'
import type { AbortOptions } from '@mycelium/interface'
import { pause, within } from '@mycelium/interface/system'
import { createProjectEngine, type ProjectEngine } from '../engine/project-engine.ts'
import { certifyClient, openKey } from './project-ca.ts'
import type { Call } from './call.ts'
import type { Context } from './context.ts'
import { checkStarted, guestOf } from './guest.ts'
import type { ProjectRecord } from './store.ts'

/** The handshake timeout, which is longer than a failover delays packets. */
const HANDSHAKE_MS_MAX = 20_000
/**
 * The time for a host to fetch the system disk, and an emulated guest to boot on a busy machine.
 */
const BOOT_MS_MAX = 600_000
const RETRY_MS = 500
/** The maximum attempts at an operation whose guest reboots or whose connection fails. */
const ATTEMPTS_MAX = 3

export function isUnreachable(error: unknown): boolean {
  return codeOf(error) === 'ERR_COMPOSE_ENGINE_UNREACHABLE'
}

/**
 * Runs `work` with an engine client, then closes its connections. `work` can read how many were
 * opened. Rejects with `ERR_NODE_NOT_READY` if this node lacks the key.
 */
export async function withEngine<Answer>(
  context: Context,
  record: ProjectRecord,
  work: (engine: ProjectEngine, connections: () => number) => Promise<Answer>,
): Promise<Answer> {
  openKey(context, record)
  let connections = 0
  const engine = createProjectEngine({
    connect: ({ signal }) => {
      connections++
      return within(HANDSHAKE_MS_MAX, signal, (signal) => connectEngine(context, record, signal))
    },
  })
  try {
    return await work(engine, () => connections)
  } finally {
    engine.close()
  }
}

/** Like {@link withEngine}, but first waits until the engine responds. */
export async function withReadyEngine<Answer>(
  context: Context,
  record: ProjectRecord,
  { signal, waitFor }: Call,
  work: (engine: ProjectEngine) => Promise<Answer>,
): Promise<Answer> {
  const { clock } = context
  const { name } = record
  const until = clock.now() + BOOT_MS_MAX
  return await withEngine(context, record, async (engine) => {
    for (; ; await pause(RETRY_MS, signal, clock)) {
      signal.throwIfAborted()
      const vm = await guestOf(context, record, { signal })
      checkStarted(vm)
      waitFor(
        vm.state === 'running' ? `the engine of ${name}` : `the guest of ${name}: ${vm.message}`,
      )
      try {
        await engine.ping({ signal })
        break
      } catch (cause) {
        if (!isUnreachable(cause)) throw cause
        const fix = `check its guest's console: mycelium vm console ${name}`
        if (clock.now() >= until)
          throw new NotReadyError(`${name}: ${(cause as Error).message}`, { fix, cause })
      }
    }
    waitFor(`the engine of ${name}`)
    return await work(engine)
  })
}

/**
 * Like {@link withReadyEngine}, but retries the idempotent `work` if the engine becomes
 * unreachable.
 */
export async function withEngineRetries<Answer>(
  context: Context,
  record: ProjectRecord,
  call: Call,
  work: (engine: ProjectEngine) => Promise<Answer>,
): Promise<Answer> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await withReadyEngine(context, record, call, work)
    } catch (error) {
      if (!isUnreachable(error) || attempt === ATTEMPTS_MAX) throw error
    }
  }
}

async function connectEngine(
  context: Context,
  record: ProjectRecord,
  signal: AbortSignal,
): Promise<Duplex> {
  const client = certifyClient(context, record)
  const socket = await context.connectVm(record.name, ENGINE_PORT, { signal })
  // The engine's certificate is pinned, and is checked below before anything is sent.
  const secure = connect({ socket, ...client, minVersion: 'TLSv1.3', rejectUnauthorized: false })
  secure.on('error', () => {}).on('close', () => socket.destroy())
  try {
    await once(secure, 'secureConnect', { signal })
    const shown = secure.getPeerCertificate().fingerprint256.replaceAll(':', '').toLowerCase()
    if (shown !== record.engine) await pin(context, record, shown, { signal })
    if (secure.destroyed) throw new Error('the engine has closed the connection')
    return secure
  } catch (error) {
    secure.destroy()
    throw error
  }
}

/**
 * Pins the engine's certificate if its fingerprint is on the guest's console. Only the guest's own
 * system can write there.
 */
async function pin(
  { records, call }: Context,
  record: ProjectRecord,
  shown: string,
  options: AbortOptions,
): Promise<void> {
  const now = await records.get(record.name, options)
  if (now.id === record.id && now.engine === shown) return
  const { lines } = await call('vm.console', { name: record.name }, options)
  if (engineFingerprint(lines) !== shown)
    throw new Error("the engine's certificate is not the one that its guest announced")
  await records.change(record, () => ({ engine: shown }), options)
}
