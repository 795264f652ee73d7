/** The failover drill for a live project. It kills only the active host process of the guest. */
import { NotReadyError, UsageError } from '@mycelium/component'
import { pause, within } from '@mycelium/interface/system'
import { takesConnections } from '@mycelium/vms'
import type { Call } from '../call.ts'
import type { Input, ProjectView, Result } from '../commands.ts'
import type { Context, Vm } from '../context.ts'
import { describeSettled } from '../status/describe.ts'
import { withEngine, withReadyEngine } from '../guest/engine-access.ts'
import { checkStarted, guestOf } from '../guest/vm.ts'
import { answersAt } from '../https/probe.ts'
import type { ProjectRecord } from '../store.ts'

/** The interval between pings, which is the resolution of the measured wait. */
const PING_INTERVAL_MS = 50
/** The timeout of a ping, far longer than any failover. */
const ANSWER_MS_MAX = 60_000
/** How long to wait for a port that responded before. Its service may still be loading data. */
const PORT_MS_MAX = 120_000
const PORT_POLL_INTERVAL_MS = 250

type Report = Result<'project.failover'>

export async function failover(
  context: Context,
  { name }: Input<'project.failover'>,
  call: Call,
): Promise<Report> {
  const { clock } = context
  const record = await context.records.get(name, call)
  const { survive = 'memory' } = checkHarmless(await guestOf(context, record, call))
  const before = await describeSettled(context, record, call)
  const from = checkProtected(before)
  call.waitFor(`the ports of ${name} to answer`)
  const shared = (await context.call('house.list', {}, call)).shared?.address
  const urls = await answering(before.urls, shared)
  const kill = async (): Promise<void> => {
    call.onProgress(`killing the active instance of ${name} on ${from}`)
    call.waitFor(`another machine to take ${name} over`)
    await context.call('vm.failover', { name }, call)
  }
  const killedAt = clock.now()
  const pings = survive === 'memory' ? await pingDuring(context, record, call, kill) : await kill()
  await withReadyEngine(context, record, call, () => Promise.resolve())
  const silent = await stillSilent(context, { urls, shared }, call)
  const waitMs = Math.round(pings?.waitMs ?? clock.now() - killedAt)
  const project = await describeSettled(context, record, call)
  const failures = [
    ...(pings?.hasSurvived === false ? ['the connection to it ended'] : []),
    ...describeHarm(before, project, { mayRestart: pings === undefined }),
    ...silent.map((url) => `${url} no longer responds`),
  ]
  return { ok: failures.length === 0, from, waitMs, urls, failures, project }
}

function checkHarmless(vm: Vm): Vm {
  const { name, survive } = vm
  checkStarted(vm)
  if (survive !== 'restart') return vm
  throw new UsageError(
    `${name} was made with --survive restart, so this would empty its volumes. ` +
      `To do it anyway: mycelium vm failover ${name}`,
  )
}

/** Checks that the project has an in-sync standby, and returns the node that runs it. */
function checkProtected({ name, state, vm, message }: ProjectView): string {
  const fix = `see what it lacks: mycelium ps ${name}`
  if (state !== 'running' && state !== 'degraded')
    throw new NotReadyError(`nothing was killed, because ${name} is ${state}`, { fix })
  if (vm?.node === undefined || vm.protectedBy.length === 0)
    throw new NotReadyError(`nothing was killed, because ${name} runs ${message}`, { fix })
  return vm.node
}

/**
 * Pings the engine over one connection from before `kill` until after it, and measures the delay.
 */
async function pingDuring(
  context: Context,
  record: ProjectRecord,
  { signal }: Call,
  kill: () => Promise<void>,
): Promise<{ readonly waitMs: number; readonly hasSurvived: boolean }> {
  const { clock } = context
  return await withEngine(context, record, async (engine, connections) => {
    const ping = (): Promise<void> =>
      within(ANSWER_MS_MAX, signal, (signal) => engine.ping({ signal }))
    await ping()
    let [waitMs, hasFailed, isKilling] = [0, false, true as boolean]
    const killed = kill().finally(() => (isKilling = false))
    killed.catch(() => {}) // it is awaited below
    for (let isLast = false; !isLast && !hasFailed; await pause(PING_INTERVAL_MS, signal, clock)) {
      isLast = !isKilling
      const askedAt = clock.now()
      await ping().catch(() => {
        signal.throwIfAborted()
        hasFailed = true
      })
      waitMs = Math.max(waitMs, clock.now() - askedAt)
    }
    await killed
    return { waitMs, hasSurvived: !hasFailed && connections() === 1 }
  })
}

/**
 * Returns the URLs that answer this machine: those with an IP address and one TCP port, and the
 * HTTPS names at the `shared` address.
 */
async function answering(urls: readonly string[], shared: string | undefined): Promise<string[]> {
  const tries = urls.map(async (url) => {
    const [, scheme, host, port] = /^(\w+):\/\/([\d.]+)(?::(\d+))?$/.exec(url) ?? []
    if (host === undefined && shared && /^https:[^:]*$/.test(url))
      return (await answersAt(shared, url)) ? [url] : []
    if (host === undefined || scheme === 'udp') return []
    const endpoint = `${host}:${port ?? (scheme === 'https' ? 443 : 80)}`
    // Rootless gateways and the engine accept connections even if the service does not.
    return (await takesConnections(endpoint, true)) ? [url] : []
  })
  return (await Promise.all(tries)).flat()
}

async function stillSilent(
  { clock }: Context,
  { urls, shared }: { readonly urls: readonly string[]; readonly shared: string | undefined },
  { signal, waitFor }: Call,
): Promise<readonly string[]> {
  const until = clock.now() + PORT_MS_MAX
  for (let silent = urls; ; await pause(PORT_POLL_INTERVAL_MS, signal, clock)) {
    signal.throwIfAborted()
    if (silent.length > 0) waitFor(`${silent.join(', ')} to answer again`)
    const heard = await answering(silent, shared)
    silent = silent.filter((url) => !heard.includes(url))
    if (silent.length === 0 || clock.now() >= until) return silent
  }
}

/** Describes the containers that were healthy before the failover and are now down or restarted. */
function describeHarm(
  before: ProjectView,
  after: ProjectView,
  { mayRestart }: { readonly mayRestart: boolean },
): string[] {
  const isWell = ({ condition }: ProjectView['services'][number]): boolean =>
    condition === 'running' || condition === 'healthy'
  return before.services.filter(isWell).flatMap(({ name, containerId, startedAt }) => {
    const now = after.services.find((one) => one.containerId === containerId && one.name === name)
    if (now === undefined || !isWell(now)) return `${name} is ${now?.condition ?? 'gone'}`
    return mayRestart || now.startedAt === startedAt ? [] : `${name} was restarted`
  })
}
