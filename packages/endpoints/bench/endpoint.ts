/**
 * Measures requests and a download through an endpoint over a Unix socket channel. The baseline is
 * a plain `node:net` proxy. The client with its endpoint or proxy runs in one process, and the
 * serving end with its service in another.
 *
 * An endpoint has two hops, parses each HTTP request, and reconnects to the service for a POST. The
 * floors are minimal programs that do only that.
 */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { Agent, createServer as createHttpServer, type IncomingMessage, request } from 'node:http'
import {
  type AddressInfo,
  connect,
  createServer,
  type NetConnectOpts,
  type Server,
  type Socket,
} from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { createSystemClock, createSystemRandom } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { createUnixChannels } from '@mycelium/rhizomorph'
import { createEndpoint, type Endpoint, serveInstances } from '../src/index.ts'

const HOST = '127.0.0.1'
const ANY = { host: HOST, port: 0 }
const SAMPLES = 7
/** The duration of one sample of requests. */
const SAMPLE_MS = 500
/** The number of samples that are discarded while the code warms up. */
const WARM_UPS = 3
/** The number of keep-alive connections of the client. */
const CONCURRENCY = 16
const DOWNLOAD_BYTES: number = 256 * 2 ** 20
const SERVER = 'server' as NodeId
const deps = { clock: createSystemClock(), random: createSystemRandom() }

/** Runs the serving side in the child process, until its parent exits. */
async function serve(folder: string): Promise<void> {
  const chunk = Buffer.alloc(2 ** 20, 7)
  const web = createHttpServer(({ url }, response) => {
    if (url !== '/download') return void response.end('hello')
    response.setHeader('Content-Length', DOWNLOAD_BYTES)
    let left = DOWNLOAD_BYTES
    const fill = (): void => {
      while (left > 0) {
        left -= chunk.byteLength
        if (!response.write(chunk)) return void response.once('drain', fill)
      }
      response.end()
    }
    fill()
  })
  const port = await listen(web)
  const channels = createUnixChannels(deps, { local: SERVER, folder })
  await channels.start()
  const services = { web: { host: HOST, port } }
  await serveInstances({ ...deps, channels }, { services }).start()
  await once(createProxy({ host: HOST, port }).listen(hopOf(folder)), 'listening')
  await once(createConnectingProxy(port).listen(hopOf(folder, 'anew')), 'listening')
  process.once('disconnect', () => process.exit())
  process.send?.(port)
}

async function listen(server: Server): Promise<number> {
  server.listen(ANY)
  await once(server, 'listening')
  return (server.address() as AddressInfo).port
}

/** Returns the address of the second of two plain proxies. */
function hopOf(folder: string, name = 'hop'): { readonly path: string } {
  return { path: join(folder, name) }
}

/** Creates a minimal TCP proxy. */
function createProxy(target: NetConnectOpts): Server {
  return createServer((near) => {
    const far = connect(target)
    near.pipe(far).pipe(near)
    for (const socket of [near, far]) socket.on('error', () => {})
  })
}

/**
 * Creates a lower bound for proxies on Node's HTTP server. It forwards no headers and parses no
 * response.
 */
function createReadingProxy(target: NetConnectOpts): Server {
  const fars = new WeakMap<Socket, Socket>()
  return createHttpServer(({ socket }, response) => {
    const far = fars.get(socket)
    far?.once('data', () => response.end('hello')).write('GET / HTTP/1.1\r\nHost: x\r\n\r\n')
  }).on('connection', (near) => {
    const far = connect(target).on('error', () => {})
    fars.set(near, far)
    near.once('close', () => far.destroy())
  })
}

/** Creates a proxy that opens a new connection to the service for each request. */
function createConnectingProxy(port: number): Server {
  const post = 'POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\nConnection: close\r\n\r\n'
  return createServer((near) => {
    near.on('error', () => {})
    near.on('data', () => {
      connect({ host: HOST, port })
        .on('data', (answer) => near.write(answer))
        .write(post)
    })
  })
}

async function bytesOf(port: number, path: string, agent: Agent, method = 'GET'): Promise<number> {
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    request({ host: HOST, port, path, agent, method }, resolve).once('error', reject).end()
  })
  if (answer.statusCode !== 200) throw new Error(`the answer has status ${answer.statusCode}`)
  let bytes = 0
  answer.on('data', ({ byteLength }: Buffer) => (bytes += byteLength))
  await once(answer, 'end')
  return bytes
}

/** Measures requests per second. */
async function measureRequests(port: number, method = 'GET'): Promise<number> {
  const agent = new Agent({ keepAlive: true, maxSockets: CONCURRENCY })
  const startMs = performance.now()
  let count = 0
  const caller = async (): Promise<void> => {
    for (; performance.now() < startMs + SAMPLE_MS; count++) await bytesOf(port, '/', agent, method)
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, caller))
  const perSecond = (count * 1_000) / (performance.now() - startMs)
  agent.destroy()
  return perSecond
}

/** Measures the download speed in MB/s. */
async function measureDownload(port: number): Promise<number> {
  const agent = new Agent()
  const startMs = performance.now()
  const bytes = await bytesOf(port, '/download', agent)
  if (bytes !== DOWNLOAD_BYTES) throw new Error(`only ${bytes} bytes came`)
  return bytes / (performance.now() - startMs) / 1_000
}

function quantile(values: readonly number[], part: number): number {
  const sorted = values.toSorted((a, b) => a - b)
  return sorted[Math.floor(part * (sorted.length - 1))] ?? 0
}

type Measure = (port: number) => Promise<number>

/** Returns a result for each of `ports`, sampled in turn with the plain proxy. */
async function compare(
  [what, unit, measure]: readonly [string, string, Measure],
  ports: Readonly<Record<string, number>>,
  barePort: number,
): Promise<object[]> {
  const rows = Object.entries(ports).map(([how, port]) => ({ how, port, values: [] as number[] }))
  const bare = { port: barePort, values: [] as number[] }
  for (let sample = -WARM_UPS; sample < SAMPLES; sample++) {
    for (const { port, values } of [...rows, bare]) {
      const value = await measure(port)
      if (sample >= 0) values.push(value)
    }
  }
  return rows.map(({ how, values }) => ({
    name: `${what}, ${how}`,
    unit,
    samples: SAMPLES,
    ours: quantile(values, 0.5),
    oursSpread: quantile(values, 0.75) - quantile(values, 0.25),
    peerName: 'bare proxy of node:net',
    peer: quantile(bare.values, 0.5),
  }))
}

async function start(endpoint: Endpoint): Promise<number> {
  await endpoint.start()
  return (endpoint.address as { readonly port: number }).port
}

export async function bench(): Promise<readonly object[]> {
  const folder = mkdtempSync(join(tmpdir(), 'bench-'))
  const child: ChildProcess = fork(fileURLToPath(import.meta.url), ['--serve', folder])
  const exited = once(child, 'exit')
  try {
    const [target] = (await once(child, 'message')) as [number]
    await using channels = createUnixChannels(deps, { local: 'client' as NodeId, folder })
    const init = { service: 'web', listen: ANY, instances: [{ node: SERVER }] }
    await using http = createEndpoint({ ...deps, channels }, { ...init, protocol: 'http' })
    await using tcp = createEndpoint({ ...deps, channels }, init)
    await using proxy = createProxy({ host: HOST, port: target })
    await using twoHops = createProxy(hopOf(folder))
    await using reading = createReadingProxy(hopOf(folder))
    await using connecting = createReadingProxy(hopOf(folder, 'anew'))
    const bare = await listen(proxy)
    const asHttp = { 'as http': await start(http) }
    const ours = { ...asHttp, 'as tcp': await start(tcp) }
    const hops = { 'floor of tcp: two bare hops': await listen(twoHops) }
    const withFloors = {
      ...ours,
      'floor of http: two bare hops behind node:http': await listen(reading),
      ...hops,
    }
    const posts = { ...asHttp, 'floor: that of http, connecting anew': await listen(connecting) }
    const measurePosts: Measure = (port) => measureRequests(port, 'POST')
    return [
      ...(await compare(['requests, 16 callers', 'per s', measureRequests], withFloors, bare)),
      ...(await compare(['POST, 16 callers', 'per s', measurePosts], posts, bare)),
      ...(await compare(
        ['a download of 256 MiB', 'MB/s', measureDownload],
        { ...ours, ...hops },
        bare,
      )),
    ]
  } finally {
    child.disconnect()
    await exited
    rmSync(folder, { recursive: true, force: true })
  }
}

const [how, folder = ''] = process.argv.slice(2)
if (how === '--serve') await serve(folder)
