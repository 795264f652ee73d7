import { Child, ownProgram } from '../demo/child.ts'
import { DrillNode } from './drill-node.ts'
import type { FailoverDeps } from './failover.ts'
import { Formation } from './formation.ts'
import type { ServiceReport } from './service-report.ts'
import type { StreamCommand, StreamEvent } from './stream-client.ts'
import { DrillFailedError } from './until.ts'
import { createWire, type Place, type Wire } from './wire.ts'

const SERVICE = 'web'
const PORT = 8_080
/** The machines: the client's, the first instance's, a relay, and the second instance's. */
const NODES = 4
/** The links: one to each of the instance's two addresses, and one through the relay. */
const LINKS = 3
/** Timeouts for steps without a guaranteed time. Only a fault should exceed them. */
const WAIT_MS_MAX = 60_000
/** The number of requests after a machine fails, enough to give each instance a turn. */
const REQUESTS = 4

type Deps = Omit<FailoverDeps, 'clock' | 'show'>
type Kind = StreamEvent['type']
type Of<Type extends Kind> = Extract<StreamEvent, { readonly type: Type }>

export interface ServiceDrillInit {
  /** The factor by which time limits are multiplied. */
  readonly slack: number
}

/**
 * Runs a download and a WebSocket session through a service's endpoint, while it kills the relay
 * and cuts one network. Then it fails the service's machine. A violated guarantee goes into the
 * report. Rejects if the drill is aborted or cannot continue.
 */
export async function drillService(init: ServiceDrillInit, deps: Deps): Promise<ServiceReport> {
  await using wire = await createWire(NODES, deps.signal)
  await using drill = new ServiceDrill(init, deps, wire)
  return await drill.run()
}

class ServiceDrill implements AsyncDisposable {
  readonly #deps: Deps
  readonly #places: readonly Place[]
  readonly #client: DrillNode
  readonly #first: DrillNode
  readonly #relay: DrillNode
  readonly #second: DrillNode
  readonly #formation: Formation
  readonly #programs = new AsyncDisposableStack()

  constructor({ slack }: ServiceDrillInit, deps: Deps, { places }: Wire) {
    const { signal, folder, note: progress } = deps
    this.#deps = deps
    this.#places = places
    const create = (at: number, config: readonly string[] = []): DrillNode => {
      const place = places[at]
      if (place?.other === undefined) throw new TypeError('the drill needs network namespaces')
      const prefix = [...place.prefix, 'env', ...config]
      const args = ['--no-vms', '--listen', place.other.listen]
      return new DrillNode({
        name: `node-${at + 1}`,
        place: { ...place, prefix },
        folder,
        signal,
        args,
      })
    }
    const services = `MYCELIUM_SERVICES=${SERVICE}=127.0.0.1:${PORT}`
    this.#client = create(0)
    this.#first = create(1, [services])
    this.#relay = create(2, ['MYCELIUM_RELAY=true'])
    this.#second = create(3, [services])
    const nodes = [this.#client, this.#first]
    this.#formation = new Formation({ signal, progress }, { nodes, slack })
  }

  async run(): Promise<ServiceReport> {
    const found = { links: null, downloadGapMs: null, sessionGapMs: null, requestMs: null }
    let report: ServiceReport = { ...found, ok: false, failures: [] }
    try {
      await this.#formation.form()
      await this.#add(this.#relay, 'rhizomorph')
      await this.#serve(1)
      const { address } = await this.#client.command('endpoint.open', {
        service: SERVICE,
        listen: '127.0.0.1:0',
        protocol: 'http',
      })
      await this.#untilInstances(1)
      const streams = this.#programs.use(this.#connect(address))
      report = { ...report, ...(await this.#breakPaths(streams)) }
      await this.#add(this.#second, 'sclerotium-dedicated')
      await this.#serve(3)
      await this.#untilInstances(2)
      return { ...report, ok: true, requestMs: await this.#killInstance(streams) }
    } catch (error) {
      if (!(error instanceof DrillFailedError)) throw error
      return { ...report, failures: [error.message] }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#programs.disposeAsync()
    const nodes = [this.#client, this.#first, this.#relay, this.#second]
    await Promise.all(nodes.map((node) => node.failMachine()))
  }

  async #add(node: DrillNode, nodeType: 'rhizomorph' | 'sclerotium-dedicated'): Promise<void> {
    const { token } = await this.#client.command('token.create', { nodeType })
    await node.join(token)
    node.up()
    await this.#until(async () => {
      return (await node.look())?.isReady === true ? undefined : `${node.name} is not ready`
    }, `the start of ${node.name}`)
  }

  /** Starts the service on a machine. */
  async #serve(at: number): Promise<void> {
    const ready = Promise.withResolvers<void>()
    const args = ['web-service', '--name', `node-${at + 1}`, '--port', `${PORT}`]
    const program = { ...ownProgram(), prefix: this.#places[at]?.prefix ?? [] }
    const child = new Child<never, { readonly type: 'ready' }>(args, () => ready.resolve(), program)
    this.#programs.defer(async () => await child.stop())
    void child.exited.then(() => ready.reject(new Error(`the service ended: ${child.complaint}`)))
    await ready.promise
  }

  #connect(address: string): StreamClient {
    const prefix = this.#places[0]?.prefix ?? []
    return new StreamClient(address, prefix, this.#deps.signal)
  }

  async #breakPaths(
    streams: StreamClient,
  ): Promise<Pick<ServiceReport, 'links' | 'downloadGapMs' | 'sessionGapMs'>> {
    const { note } = this.#deps
    await streams.next('flowing', WAIT_MS_MAX)
    await this.#untilLinks(LINKS)
    note(`a download and a WebSocket go from ${this.#first.name} over ${LINKS} links`)
    await this.#relay.killDaemon()
    await this.#places[1]?.other?.setHeard(false)
    note(`${this.#relay.name}, the relay of one link, is killed, and another link is cut`)
    const { downloadGapMs, sessionGapMs } = await streams.next('done', WAIT_MS_MAX)
    await this.#untilLinks(1)
    const gaps = {
      downloadGapMs: Math.round(downloadGapMs),
      sessionGapMs: Math.round(sessionGapMs),
    }
    return { links: [LINKS, 1], ...gaps }
  }

  /** Fails the first instance's machine, and returns the milliseconds of the slowest request. */
  async #killInstance(streams: StreamClient): Promise<number> {
    const { note } = this.#deps
    await this.#first.pullPlug()
    note(`the machine of ${this.#first.name} loses power`)
    let slowestMs = 0
    for (let count = 0; count < REQUESTS; count++) {
      const { name, ms } = await streams.request(WAIT_MS_MAX)
      if (name !== this.#second.name) throw new DrillFailedError(`${name} answers`)
      slowestMs = Math.max(slowestMs, ms)
    }
    return Math.round(slowestMs)
  }

  async #untilInstances(count: number): Promise<void> {
    await this.#until(async () => {
      const { endpoints } = await this.#client.command('endpoint.list', {})
      const healthy = endpoints[0]?.instances.filter(({ isHealthy }) => isHealthy).length ?? 0
      return healthy === count ? undefined : `${healthy} of ${count}`
    }, 'instances of the service')
  }

  async #untilLinks(count: number): Promise<void> {
    await this.#until(async () => {
      const { links } = await this.#client.command('links.list', { node: this.#first.id })
      return links.length === count ? undefined : `${links.length} and not ${count}`
    }, 'links to the service')
  }

  async #until(check: () => Promise<string | undefined>, what: string): Promise<void> {
    await this.#formation.wait(check, what, WAIT_MS_MAX)
  }
}

/** A client in a process of its own, on the machine with the endpoint. */
class StreamClient implements AsyncDisposable {
  readonly #child: Child<StreamCommand, StreamEvent>
  readonly #signal: AbortSignal
  readonly #heard = new Map<Kind, StreamEvent>()
  #onEvent = (): void => {}

  constructor(address: string, prefix: readonly string[], signal: AbortSignal) {
    const [host = '', port = ''] = address.split(':')
    const args = ['stream-client', '--host', host, '--port', port]
    this.#signal = signal
    this.#child = new Child(
      args,
      (event) => {
        this.#heard.set(event.type, event)
        this.#onEvent()
      },
      { ...ownProgram(), prefix },
    )
  }

  async request(timeoutMs: number): Promise<Of<'answered'>> {
    this.#heard.delete('answered')
    this.#child.tell({ type: 'request' })
    return await this.next('answered', timeoutMs)
  }

  /**
   * Waits for an event. Rejects with {@link DrillFailedError} on a timeout or the client's exit.
   */
  async next<Type extends Kind>(type: Type, timeoutMs: number): Promise<Of<Type>> {
    const { promise, resolve, reject } = Promise.withResolvers<Of<Type>>()
    this.#onEvent = () => {
      const event = this.#heard.get(type)
      if (event !== undefined) resolve(event as Of<Type>)
    }
    this.#onEvent()
    const timeout = AbortSignal.timeout(timeoutMs)
    const signal = AbortSignal.any([this.#signal, timeout])
    signal.addEventListener('abort', () => {
      const text = `nothing came through the endpoint for ${timeoutMs / 1_000} s`
      reject(timeout.aborted ? new DrillFailedError(text) : (signal.reason as Error))
    })
    void this.#child.exited.then(() => {
      reject(new DrillFailedError(`a stream broke: ${this.#child.complaint}`))
    })
    return await promise
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#child.stop()
  }
}
