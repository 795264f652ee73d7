/** A fake of a guest's Docker engine, including the job shell and Compose. It runs nothing. */
import { createHash, generateKeyPairSync, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer, type Server } from 'node:https'
import { type AddressInfo, connect, type Socket } from 'node:net'
import { basename } from 'node:path'
import type { Duplex } from 'node:stream'
import { text } from 'node:stream/consumers'
import { buildCertificate } from '@mycelium/identity/x509'
import { replaceVariables } from '../../src/core/model/applied-model.ts'
import { parseComposeScript } from '../../src/core/apply/guest-scripts.ts'
import type { ComposeModel, ComposeService } from '../../src/core/model/project-source.ts'
import type { Container } from '../../src/engine/resources/containers.ts'

type State = { -readonly [Key in keyof Container['State']]: Container['State'][Key] }
type StandInContainer = Omit<Container, 'RestartCount'> & {
  RestartCount: number
  readonly State: State
  readonly environment: object
}

const JOB_COMMAND = /\{ \{ (.*?)\n\} < \/dev\/null 2>&1; echo "([\w-]+)\$\?"; \}\n/s

export function frame(stream: 1 | 2 | 3, content: string): Buffer {
  const header = Buffer.of(stream, 0, 0, 0, 0, 0, 0, 0)
  header.writeUInt32BE(Buffer.byteLength(content), 4)
  return Buffer.concat([header, Buffer.from(content)])
}

function tarOf(content: string): Buffer {
  const header = Buffer.alloc(512)
  header.write(Buffer.byteLength(content).toString(8).padStart(11, '0'), 124)
  return Buffer.concat([header, Buffer.from(content)])
}

/** Returns a self-signed certificate with its key, as a guest makes one for its engine. */
export function makeEngineIdentity(): Record<'cert' | 'key' | 'fingerprint', string> {
  const { publicKey, privateKey: issuerKey } = generateKeyPairSync('ed25519')
  const cert = buildCertificate({ subject: 'engine', issuer: 'engine', publicKey, issuerKey })
  const key = issuerKey.export({ type: 'pkcs8', format: 'pem' }).toString()
  const fingerprint = createHash('sha256').update(new X509Certificate(cert).raw).digest('hex')
  return { cert, key, fingerprint }
}

export class StandInEngine {
  /** The files of the guest's own folder, by name. */
  readonly files = new Map<string, string>()
  /** The containers, by service name. */
  readonly containers = new Map<string, StandInContainer>()
  /** The contents of the archives that were loaded. */
  readonly loaded: string[] = []
  readonly terminalSizes: string[] = []
  /** Images that a pull would replace. */
  readonly outdated = new Set<string>()
  /** The version of an image in its registry, in place of `outdated`. With NaN, it refuses. */
  readonly published = new Map<string, number>()
  /** The images about which the registry was asked. */
  readonly lookups: string[] = []
  /** Images that neither the guest nor a registry has. */
  readonly unknown = new Set<string>()
  /** The health of new containers with a health check, by image name or id. @default 'starting' */
  readonly health = new Map<string, 'healthy' | 'unhealthy'>()
  /** Stands for the contents of the volumes. */
  data = ''
  /** How often the guest's disk was flushed through the probe. */
  syncCount = 0
  /** The past events that the engine still has. */
  readonly events: object[] = []
  /** What the probe of disk and memory prints. */
  probeLines: string[] = []
  /** Is called with each run of Compose. It may delay it, or return its error. */
  onCompose: (words: readonly string[]) => Promise<string | undefined> | string | undefined = () =>
    undefined
  /** Reads an archive that is loaded, and returns what `loaded` keeps of it. */
  readArchive: (archive: IncomingMessage) => Promise<string> = text
  /** Returns the frames of a service's log. */
  logOf = (service: string | undefined, _query: URLSearchParams): Buffer =>
    frame(1, `${service} says hello\n`)
  /** The error with which every request but a ping fails. */
  failure: string | undefined
  readonly fingerprint: string
  readonly #server: Server
  readonly #listening: Promise<unknown>
  readonly #sockets = new Set<Socket>()
  readonly #watchers = new Set<ServerResponse>()
  readonly #imageVersions = new Map<string, number>()
  /** The references that were pulled. */
  readonly #pulled = new Set<string>()
  #count = 0

  /** @param ca - only clients with a certificate of this CA are served */
  constructor(ca: string) {
    const { cert, key, fingerprint } = makeEngineIdentity()
    this.fingerprint = fingerprint
    this.#server = createServer({ ca, cert, key, requestCert: true, keepAliveTimeout: 0 })
      .on(
        'request',
        (request, response) => void this.#answer(request, response).catch(() => response.destroy()),
      )
      .on(
        'upgrade',
        (request, socket) => void this.#attach(request, socket).catch(() => socket.destroy()),
      )
    this.#listening = once(this.#server.listen(0, '127.0.0.1'), 'listening')
  }

  async connect(): Promise<Duplex> {
    await this.#listening
    const socket = this.dial()
    await once(socket, 'connect')
    return socket
  }

  /** Begins a connection. The engine must be listening already. */
  dial(): Socket {
    const socket = connect({
      port: (this.#server.address() as AddressInfo).port,
      host: '127.0.0.1',
    })
    this.#sockets.add(socket.on('error', () => {}).setNoDelay())
    return socket
  }

  /** Ends all connections, as a boot does. */
  disconnect(): void {
    for (const socket of this.#sockets) socket.destroy()
  }

  close(): void {
    this.disconnect()
    this.#server.close()
  }

  /** Returns a function that returns everything on the guest's disk to its present state. */
  saveDisk(): () => void {
    const maps: Map<string, unknown>[] = [this.files, this.containers, this.#imageVersions]
    const [saved, { data }] = [structuredClone(maps), this]
    return () => {
      this.data = data
      for (const [index, map] of maps.entries()) {
        map.clear()
        for (const [key, value] of structuredClone(saved[index]!)) map.set(key, value)
      }
    }
  }

  change(service: string, state: Partial<State>): void {
    Object.assign(this.containers.get(service)!.State, state)
    for (const watcher of this.#watchers) watcher.write('{}\n')
  }

  /** Acts as if a service had been killed, and its restart policy had started it again. */
  crash(service: string, { isOutOfMemory = false } = {}): void {
    const container = this.containers.get(service)!
    const Actor = { ID: container.Id, Attributes: { exitCode: '137' } }
    for (const Action of [...(isOutOfMemory ? ['oom'] : []), 'die', 'start'])
      this.events.push({ Action, Actor, timeNano: (Date.now() + ++this.#count) * 1e6 })
    container.RestartCount++
    this.change(service, { FinishedAt: new Date().toISOString() })
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const url = (request.url ?? '').replaceAll('#', '%23')
    const { pathname, searchParams: query } = new URL(url, 'https://engine')
    const [, , kind = '', id = '', verb = ''] = pathname.split('/').map(decodeURIComponent)
    const body = await (id === 'load' ? this.readArchive : text)(request)
    const end = (answer: unknown, status = 200): void =>
      void response.writeHead(status).end(Buffer.isBuffer(answer) ? answer : JSON.stringify(answer))
    if (this.failure && kind !== '_ping') return end({ message: this.failure }, 500)
    if (kind === 'distribution' || (kind === 'images' && id !== 'load'))
      return end(...this.#answerOnImages(`${kind}/${verb || id}`, verb && id, query))
    const all = [...this.containers.values()]
    const container = all.find(({ Id }) => Id === id)
    switch (verb === '' ? `${kind}/${id}` : `${kind}/*/${verb}`) {
      case 'info/':
        return end({ RegistryConfig: { IndexConfigs: {} }, Labels: ['mycelium.subnets=1'] })
      case 'networks/': {
        const { bip = '172.17.0.1/16' } = JSON.parse(this.files.get('subnets.json') ?? '{}') as {
          bip?: string
        }
        return end([{ Name: 'bridge', IPAM: { Config: [{ Subnet: bip.replace('.1/', '.0/') }] } }])
      }
      case 'events/':
        if (query.has('until'))
          return end(Buffer.from(this.events.map((one) => `${JSON.stringify(one)}\n`).join('')))
        this.#watchers.add(response)
        return response.flushHeaders()
      case 'containers/json':
        return end(query.get('filters')?.includes('mycelium-') ? [{ Id: 'kept' }] : all)
      case 'containers/*/json':
        return container ? end(container) : end({ message: 'No such container' }, 404)
      case 'containers/*/archive': {
        const content = this.files.get(basename(query.get('path') ?? ''))
        return content ? end(tarOf(content)) : end({ message: 'Could not find the file' }, 404)
      }
      case 'containers/*/logs':
        return end(this.logOf(container?.Name, query))
      case 'containers/*/stats':
        return end({ memory_stats: { usage: 4 * 2 ** 20, stats: { inactive_file: 2 ** 20 } } })
      case 'system/df':
        return end({ LayersSize: 7 * 2 ** 20 })
      case 'images/load':
        this.loaded.push(body)
        return end(Buffer.from('{"stream":"Loaded image: loaded:1"}\n'))
      case 'exec/*/json':
        return end({ ExitCode: 7 })
      case 'exec/*/resize':
        this.terminalSizes.push(`${query.get('h')}x${query.get('w')}`)
        return end({})
      default:
        return end({ Id: 'other' })
    }
  }

  /** An image's id is `NAME#VERSION`, and its digest is that id in hexadecimal. */
  #answerOnImages(route: string, name: string, query: URLSearchParams): [unknown, number?] {
    const image = name || (query.get('fromImage') ?? '')
    if (this.unknown.has(image)) return [{ message: 'manifest unknown' }, 404]
    if (image === '') return [[]]
    const [, digest] = image.split('@sha256:')
    const newest =
      this.published.get(image) ?? this.#versionOf(image) + Number(this.outdated.has(image))
    if (route === 'distribution/json') {
      this.lookups.push(image)
      if (Number.isNaN(newest)) return [{ message: 'unauthorized' }, 401]
      const hex = Buffer.from(`${image}#${newest}`).toString('hex')
      return [{ Descriptor: { digest: `sha256:${hex}` } }]
    }
    if (route === 'images/create' && this.outdated.delete(image))
      this.#imageVersions.set(image, newest)
    if (route === 'images/tag')
      this.#imageVersions.set(query.get('repo') ?? '', Number(image.split('#')[1]))
    if (route === 'images/create') this.#pulled.add(image)
    if (route !== 'images/json') return [{}]
    const Id = digest ? Buffer.from(digest, 'hex').toString() : this.#imageId(image)
    const isMissing = digest && !this.#pulled.has(image) && Id !== this.#imageId(Id.split('#')[0]!)
    if (isMissing) return [{ message: 'No such image' }, 404]
    return [{ Id, RepoDigests: ['pulled'], Config: {} }]
  }

  #versionOf(name: string): number {
    return this.#imageVersions.get(name) ?? 0
  }

  #imageId(name: string): string {
    return name.includes('#') ? name : `${name}#${this.#versionOf(name)}`
  }

  async #attach({ url = '' }: IncomingMessage, socket: Duplex): Promise<void> {
    socket.on('error', () => {})
    socket.write('HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n')
    let input = ''
    for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
      input += String(chunk)
      // The command of `exec` repeats one line of its input.
      const line = url.includes('/exec/') ? /\w+\n/.exec(input)?.[0] : undefined
      if (line) return void socket.end(Buffer.concat([frame(1, line), frame(2, 'done\n')]))
      const synced = /^echo "\$\(echo ([\w-]+); sync .*\n/.exec(input)?.[1]
      if (synced) this.syncCount++
      if (synced) return void socket.end(frame(1, `${synced}\n${synced}\n`))
      const probe = /^echo "\$\(echo ([\w-]+); stat .*\n/.exec(input)?.[1]
      if (probe) return void socket.end(frame(1, [probe, ...this.probeLines, probe, ''].join('\n')))
      const [whole, script = '', mark] = JOB_COMMAND.exec(input) ?? []
      if (whole === undefined) continue
      input = ''
      const error = await this.#run(script)
      socket.write(frame(1, error ? `${error}\n${mark}1\n` : `${mark}0\n`))
    }
  }

  async #run(script: string): Promise<string | undefined> {
    const [, path, content] = /^cat > '(.*?)' <<.*?\n(.*\n).*$/s.exec(script) ?? []
    if (path !== undefined) return void this.files.set(basename(path), content ?? '')
    const [program, ...words] = script.slice(1, -1).split("' '")
    if (program === 'commit')
      for (const name of words) this.files.set(name, this.files.get(`${name}.next`) ?? '')
    if (program !== 'sh' || words[0]?.includes('/shares')) return undefined
    return (await this.onCompose(words.slice(1))) ?? void this.#compose(words.slice(1))
  }

  #compose(words: readonly string[]): void {
    const { modelText, environment } = parseComposeScript(this.files.get('compose') ?? '')
    const { services } = JSON.parse(modelText, (_, value: unknown) =>
      typeof value === 'string' ? replaceVariables(value, (name) => environment[name]) : value,
    ) as ComposeModel
    for (const name of this.containers.keys()) if (!(name in services)) this.containers.delete(name)
    const named = words.includes('--') ? words.slice(words.indexOf('--') + 1) : []
    for (const name of named.length > 0 ? named : Object.keys(services)) {
      if (!this.containers.has(name) || words.includes('--force-recreate'))
        this.containers.set(name, this.#create(name, services[name]!))
      const isRunning = this.containers.get(name)?.State.Status === 'running'
      if (words[0] === 'stop') this.change(name, { Status: 'exited' })
      else if (words[0] === 'restart' || !(isRunning || words.includes('--no-start')))
        this.change(name, { Status: 'running', StartedAt: `start ${++this.#count}` })
    }
  }

  #create(name: string, service: ComposeService): StandInContainer {
    const { image = '', labels, environment = {}, healthcheck } = service
    const Labels = { ...labels, 'com.docker.compose.service': name }
    const times = { StartedAt: '', FinishedAt: '' }
    const Status =
      this.health.get(this.#imageId(image)) ?? this.health.get(image) ?? ('starting' as const)
    const health = healthcheck === undefined ? {} : { Health: { Status } }
    return {
      ...{ Id: `id-${++this.#count}`, Name: name, Created: new Date(this.#count).toISOString() },
      Image: this.#imageId(image),
      Config: { Image: image, Tty: false, Labels },
      Mounts: (service.volumes ?? []).map(({ type, source, target }) => ({
        ...{ Type: type, Name: `shop_${source}`, Destination: target, RW: true },
      })),
      ...{ RestartCount: 0, HostConfig: { Memory: 0 } },
      State: { Status: 'created', ExitCode: 0, Error: '', OOMKilled: false, ...times, ...health },
      environment,
    }
  }
}
