/** Reports the state of services together with their recent restarts, once or continuously. */
import { setTimeout } from 'node:timers/promises'
import {
  type ContainerEvent,
  hasJustCrashed,
  RESTART_WINDOW_MS,
  restartsOf,
} from '../../core/status/restarts.ts'
import type { ServiceStatus } from '../../core/status/service-status.ts'
import { containerChanges, listContainers, servicesOf } from '../resources/containers.ts'
import type { EngineApi } from '../api/engine-api.ts'

/** While a service has recent restarts, a watch looks again this often, to see them expire. */
const EXPIRY_POLL_INTERVAL_MS = 60_000
/** It looks this often while a service has just crashed, to see it recover. */
const QUIET_POLL_INTERVAL_MS = 10_000
/** The most events that a watch remembers. The engine itself keeps its last 256, of all kinds. */
const EVENTS_MAX = 4096

interface EngineEvent {
  readonly Action: ContainerEvent['action']
  readonly Actor: { readonly ID: string; readonly Attributes: { readonly exitCode?: string } }
  readonly timeNano: number
}

/** The events seen so far, oldest first. Equal events have the same key. */
type History = Map<string, ContainerEvent & { readonly containerId: string }>

export async function servicesWithRestarts(
  api: EngineApi,
  history: History = new Map(),
): Promise<ServiceStatus[]> {
  const containers = await listContainers(api)
  const services = await servicesOf(api, containers)
  const restarted = containers.filter(({ RestartCount }) => RestartCount > 0)
  if (restarted.length === 0) return services
  const nowMs = Date.parse(await api.header('GET /_ping', {}, 'date'))
  if (restarted.some(({ State }) => nowMs - Date.parse(State.FinishedAt) <= RESTART_WINDOW_MS))
    await readEvents(api, history, nowMs)
  return services.map((service, index) => {
    const { Id, RestartCount, State } = containers[index]!
    const facts = {
      totalCount: RestartCount,
      hasEnded: State.Status === 'exited',
      finishedAtMs: Date.parse(State.FinishedAt),
      events: [...history.values()].filter(({ containerId }) => containerId === Id),
    }
    const restarts = service.isStopped ? undefined : restartsOf(facts, nowMs)
    if (restarts === undefined) return service
    const isRecent = hasJustCrashed(restarts, nowMs - facts.finishedAtMs)
    return { ...service, restarts, ...(isRecent && { hasJustCrashed: true }) }
  })
}

async function readEvents(api: EngineApi, history: History, nowMs: number): Promise<void> {
  const query = {
    filters: JSON.stringify({ type: ['container'], event: ['start', 'oom', 'die'] }),
    since: '1',
    // The guest's time is rounded down to a second.
    until: `${nowMs / 1000 + 1}`,
  }
  for await (const { Action, Actor, timeNano } of api.messages<EngineEvent>('GET /events', {
    query,
  })) {
    const { exitCode } = Actor.Attributes
    history.set(`${Actor.ID} ${Action} ${timeNano}`, {
      ...{ containerId: Actor.ID, action: Action, atMs: timeNano / 1e6 },
      exitCode: exitCode === undefined ? undefined : Number(exitCode),
    })
  }
  for (const key of [...history.keys()].slice(0, -EVENTS_MAX)) history.delete(key)
}

export async function* watchServices(api: EngineApi): AsyncGenerator<ServiceStatus[]> {
  const ended = new AbortController()
  const changes = containerChanges(api.until(ended.signal))
  const history: History = new Map()
  try {
    await changes.next()
    let changed: Promise<object> | undefined
    for (let last = ''; ;) {
      const services = await servicesWithRestarts(api, history)
      const text = JSON.stringify(services)
      if (text !== last) yield services
      last = text
      changed ??= changes.next()
      const hasCrash = services.some((one) => one.hasJustCrashed)
      const pollMs = hasCrash ? QUIET_POLL_INTERVAL_MS : EXPIRY_POLL_INTERVAL_MS
      const expiry = services.some(({ restarts }) => restarts)
        ? [setTimeout(pollMs, undefined, { ref: false })]
        : []
      if (await Promise.race([changed, ...expiry])) changed = undefined
    }
  } finally {
    ended.abort()
  }
}
