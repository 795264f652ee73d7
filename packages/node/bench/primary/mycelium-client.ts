/** The benchmark's client for the shared state. */
import { setTimeout as delay } from 'node:timers/promises'
import { privateKeyFromRaw } from '@libp2p/crypto/keys'
import { tls } from '@libp2p/tls'
import { createFabric, createSystemClock, createSystemRandom, type Fabric } from '@mycelium/fabric'
import {
  createCrypto,
  createFileStore,
  createMembership,
  type Membership,
} from '@mycelium/identity'
import type { KeyValueState } from '@mycelium/interface'
import {
  createPrimary,
  createPrimaryTransports,
  createWritePolicy,
  KV_PREFIX,
  type Primary,
} from '@mycelium/spores'
import type { Client, ClientConfig } from './contender.ts'

/** The time limit for connecting to all members and getting a first response. */
const READY_MS_MAX = 30_000
const POLL_INTERVAL_MS = 20

const logger = { log: (): void => {} }

type MyceliumConfig = Extract<ClientConfig, { readonly contender: 'mycelium' }>

export async function connectMycelium(config: MyceliumConfig): Promise<Client> {
  const node = await startClientNode(config)
  return new MyceliumClient(node.primary.state, node)
}

/**
 * Starts a client node, as a program that uses the libraries would. It holds no replica, and
 * connects to all members over mutual TLS 1.3 with the network's certificates. Its identity must
 * already exist in a directory.
 */
export async function startClientNode(
  config: MyceliumConfig,
): Promise<AsyncDisposable & { readonly primary: Primary }> {
  await using opened = new AsyncDisposableStack()
  const store = opened.use(await createFileStore({ folder: config.identityFolder }))
  const clock = createSystemClock()
  const random = createSystemRandom()
  const membership = opened.use(await createMembership({ store, clock, random, logger }))
  const { network } = membership.status()
  if (network === undefined) throw new Error(`${config.identityFolder} is of no network`)
  const fabric = opened.use(
    createFabric(
      { clock, random, logger },
      {
        privateKey: privateKeyFromRaw(membership.nodePrivateKey()),
        nodeType: network.certificate.nodeType,
        connectionEncrypters: [membership.secure(tls())],
        services: { membership: membership.service },
        peers: config.members,
      },
    ),
  )
  const primary = makePrimary(fabric, membership)
  await fabric.start()
  await primary.start()
  opened.use(primary)
  await until(() => fabric.peers.length >= config.members.length)
  await primary.state.get(`${KV_PREFIX}any`, { signal: AbortSignal.timeout(READY_MS_MAX) })
  const ends = opened.move()
  return { primary, [Symbol.asyncDispose]: () => ends.disposeAsync() }
}

function makePrimary(fabric: Fabric, membership: Membership): Primary {
  const { network } = membership.status()
  if (network === undefined) throw new TypeError('membership must be of a network')
  const authorities = new Set(network.authorities)
  return createPrimary({
    clock: createSystemClock(),
    random: createSystemRandom(),
    logger,
    transports: createPrimaryTransports(fabric),
    // Only voters and learners enforce this policy.
    policy: createWritePolicy({
      crypto: createCrypto(),
      network: network.id,
      isAuthority: (node) => authorities.has(node),
      mayKeep: () => true,
    }),
  })
}

/**
 * The library retries by itself and executes each call at most once, so the benchmark adds no
 * retries. A call ends within 10 s, the library's default.
 */
class MyceliumClient implements Client {
  readonly #state: KeyValueState
  readonly #ends: AsyncDisposable

  constructor(state: KeyValueState, ends: AsyncDisposable) {
    this.#state = state
    this.#ends = ends
  }

  async put(key: string, value: Uint8Array): Promise<void> {
    const put = { type: 'put', key: KV_PREFIX + key, value } as const
    await this.#state.transact({ compare: [], success: [put] })
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    return (await this.#state.get(KV_PREFIX + key))?.value
  }

  async close(): Promise<void> {
    await this.#ends[Symbol.asyncDispose]()
  }
}

async function until(isDone: () => boolean): Promise<void> {
  const deadlineMs = performance.now() + READY_MS_MAX
  while (!isDone()) {
    if (performance.now() > deadlineMs) throw new Error('the client does not reach all members')
    await delay(POLL_INTERVAL_MS)
  }
}
