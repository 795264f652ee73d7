/** Waits until the published TCP ports of a deployed project answer. See ADR 187. */
import { messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import {
  isOptional,
  PATIENCE_MS,
  portIn,
  portTargets,
  type Target,
} from '../../core/status/client-view.ts'
import type { ProjectSource } from '../../core/model/project-source.ts'
import { listed, noteOf, troublesOf } from '../../core/status/troubles.ts'
import { withLinks } from '../../core/status/web-links.ts'
import type { Call } from '../call.ts'
import { askForHttp, ownSubnets, probe, probersOf } from '../status/client-probes.ts'
import type { ProjectView } from '../commands.ts'
import type { Context } from '../context.ts'
import { describe } from '../status/describe.ts'
import { FINDINGS } from '../findings.ts'
import type { ProjectRecord } from '../store.ts'

const POLL_INTERVAL_MS = 2_000
/** The conditions of a service whose ports are awaited. */
const LIVE = ['starting', 'running', 'healthy']

/** Returns the view with its links, and with a note that names the ports that stay silent. */
export async function awaitPorts(
  context: Context,
  view: ProjectView,
  ports: ProjectSource['ports'],
  call: Call,
): Promise<ProjectView> {
  if (view.state !== 'running' && view.state !== 'starting') return view
  const live = view.services.filter(({ condition }) => LIVE.includes(condition))
  const served = ports.filter(({ service }) => live.some(({ name }) => name === service))
  if (served.length === 0) return view
  try {
    return await watch(context, view, new Set(served.map(({ port }) => port)), call)
  } catch (error) {
    call.signal.throwIfAborted()
    // The deploy is done, whatever becomes of the shared state now.
    call.onProgress(`the ports of ${view.name} were not checked: ${messageOf(error)}`)
    return view
  }
}

async function watch(
  context: Context,
  view: ProjectView,
  served: ReadonlySet<number>,
  call: Call,
): Promise<ProjectView> {
  const { clock, records, membership } = context
  const { name } = view
  const until = clock.now() + PATIENCE_MS
  const answering: Target[] = []
  const isUnanswered = ({ label }: Target): boolean => !answering.some((one) => one.label === label)
  for (; ; await pause(POLL_INTERVAL_MS, call.signal, clock)) {
    call.signal.throwIfAborted()
    const record = await records.find(name, call)
    if (record === undefined) return view
    const lan = await context.call('house.list', {}, { signal: call.signal })
    const targets = lan.vms
      .flatMap((one) => (one.vm === name && one.address ? portTargets(one) : []))
      .filter((one) => one.type === 'port' && served.has(one.port))
    const probers = probersOf(context, ownSubnets(), targets)
    if (probers.length === 0) return view
    // A node on another subnet relies on what the prober has stored.
    const isNear = probers.includes(membership.node)
    const tries = targets.filter(isUnanswered).map(async (one) => {
      if (isNear ? await probe(one) : record.answered?.[one.label]) answering.push(one)
    })
    await Promise.all(tries)
    const late = targets
      .filter((one) => isUnanswered(one) && !record.unused?.includes(one.label))
      .map(({ label }) => label)
      .filter((label) => !isOptional(label, record.optionalPorts))
    if (late.length > 0 && clock.now() < until) {
      call.waitFor(listed('an answer from', late)[0])
      continue
    }
    const known = isNear ? await askForHttp(context, record, { lan, answering }, call) : record
    const now = view.state === 'starting' ? await describe(context, known, lan, call) : view
    return {
      // A service that has failed since is the verdict's matter, and changes no exit code.
      ...(now.state === 'running' ? now : view),
      urls: withLinks(view.urls, known.httpCandidates),
      notes: [...lateNotes(record, late), ...view.notes],
    }
  }
}

/** For ports that have never answered, the note has the remedy of the finding that would follow. */
function lateNotes({ name, answered }: ProjectRecord, late: readonly string[]): string[] {
  const numbers = late.flatMap((label) => (answered?.[label] ? [] : (portIn(label) ?? []))).join()
  const unused = FINDINGS['port-unused']({ project: name, ports: numbers, numbers })
  const more = numbers && `. If it stays silent, ${unused.fix}`
  return troublesOf({ name, unanswered: { late, silent: [], unheld: [] } }).map(
    ({ message, fix }) => noteOf({ message, fix: fix + more }),
  )
}
