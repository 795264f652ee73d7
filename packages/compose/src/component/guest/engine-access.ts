/** Connects a daemon to a project's container engine over mutual TLS. */
import { once } from 'node:events'
import type { Duplex } from 'node:stream'
import { connect } from 'node:tls'
import { codeOf, NotReadyError } from '@mycelium/component'
import { ENGINE_PORT, engineFingerprint } from '@mycelium/images'
import type { AbortOptions } from '@mycelium/interface'
import { pause, within } from '@mycelium/interface/system'
import { Progress } from '../../core/progress.ts'
import { createProjectEngine, type ProjectEngine } from '../../engine/project-engine.ts'
import { certifyClient } from '../project-ca.ts'
import { type Call, notingProgress } from '../call.ts'
import type { Context, Vm } from '../context.ts'
import { checkStarted, guestOf } from './vm.ts'
import { PROJECT_KEY } from '../secret.ts'
import type { ProjectRecord } from '../store.ts'

/** The handshake timeout, which is longer than a failover delays packets. */
const HANDSHAKE_MS_MAX = 20_000
/** The same for a command that waits for the engine, whose guest may get little CPU time. */
const PATIENT_HANDSHAKE_MS_MAX = 120_000
/** How long a guest may show no progress while its host fetches the system disk or it boots. */
const BOOT_MS_MAX = 600_000
const RETRY_MS = 500
const BOOT_STEP = /guest: (?!engine certificate)(.{1,200})/
/**
 * The maximum attempts at an operation whose guest reboots or whose connection fails. An attempt
 * that gets further than the earlier ones starts the count again.
 */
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
  handshakeMs: number = HANDSHAKE_MS_MAX,
): Promise<Answer> {
  PROJECT_KEY.open(context, record)
  let connections = 0
  const engine = createProjectEngine({
    connect: ({ signal }) => {
      connections++
      return within(handshakeMs, signal, (signal) => connectEngine(context, record, signal))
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
  { signal, waitFor, onProgress }: Call,
  work: (engine: ProjectEngine) => Promise<Answer>,
): Promise<Answer> {
  const { clock } = context
  const { name } = record
  const progress = new Progress()
  const since = clock.now()
  let until = since + BOOT_MS_MAX
  let told: string | undefined
  const whenReady = async (engine: ProjectEngine): Promise<Answer> => {
    for (; ; await pause(RETRY_MS, signal, clock)) {
      signal.throwIfAborted()
      const vm = await guestOf(context, record, { signal })
      checkStarted(vm)
      const what =
        vm.state === 'running' ? `the engine of ${name}` : `the guest of ${name}: ${vm.message}`
      const minutes = Math.floor((clock.now() - since) / 60_000)
      waitFor(minutes > 0 ? `${what} (${minutes} min so far)` : what)
      try {
        await engine.ping({ signal })
        break
      } catch (cause) {
        if (!isUnreachable(cause)) throw cause
        const fix = `check its guest's console: mycelium vm console ${name}`
        const before = progress.count
        const lines = await consoleOf(context, name, signal)
        progress.note(vm.state, vm.message, ...lines)
        const step = bootStepOf(context, vm, lines)
        if (step !== undefined && step !== told) onProgress((told = step))
        if (before > 0 && progress.count > before) until = clock.now() + BOOT_MS_MAX
        if (clock.now() >= until)
          throw new NotReadyError(`${name}: ${(cause as Error).message}`, { fix, cause })
      }
    }
    waitFor(`the engine of ${name}`)
    return await work(engine)
  }
  return await withEngine(context, record, whenReady, PATIENT_HANDSHAKE_MS_MAX)
}

/** Describes how far the boot of a guest has got, if another machine runs it. */
function bootStepOf(
  { fabric }: Context,
  { name, node }: Vm,
  lines: readonly string[],
): string | undefined {
  const step = lines.map((line) => BOOT_STEP.exec(line)?.[1]).findLast(Boolean)
  const isElsewhere = node !== undefined && node !== fabric.nodeId
  return step && isElsewhere ? `the guest of ${name} on ${node}: ${step}` : undefined
}

/** Returns the last lines of a guest's console. There are none while no host runs it. */
export async function consoleOf(
  { call }: Context,
  name: string,
  signal: AbortSignal,
): Promise<string[]> {
  return (await call('vm.console', { name }, { signal }).catch(() => undefined))?.lines ?? []
}

/**
 * Like {@link withReadyEngine}, but retries the idempotent `work` if the engine becomes
 * unreachable. `work` reports its progress through the call that it is given.
 */
export async function withEngineRetries<Answer>(
  context: Context,
  record: ProjectRecord,
  call: Call,
  work: (engine: ProjectEngine, call: Call) => Promise<Answer>,
): Promise<Answer> {
  const progress = new Progress()
  const watched = notingProgress(call, progress)
  for (let attempt = 1; ; attempt++) {
    const before = progress.count
    try {
      return await withReadyEngine(context, record, call, (engine) => work(engine, watched))
    } catch (error) {
      if (progress.count > before) attempt = 1
      if (!isUnreachable(error) || attempt === ATTEMPTS_MAX) throw error
    }
  }
}

/** Opens one connection to the engine. */
export function openEngine(
  context: Context,
  record: ProjectRecord,
  signal: AbortSignal,
): Promise<Duplex> {
  return within(PATIENT_HANDSHAKE_MS_MAX, signal, (own) => connectEngine(context, record, own))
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
