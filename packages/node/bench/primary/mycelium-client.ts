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
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import {
  createPrimary,
  createPrimaryTransports,
  createWritePolicy,
  KV_PREFIX,
  type Primary,
} from '@mycelium/spores'
import type { Client, ClientConfig } from './contender.ts'

/** How long it may take until all members are connected and one of them answers. */
const READY_MS_MAX = 30_000
const POLL_INTERVAL_MS = 20

const logger = { log: (): void => {} }

type MyceliumConfig = Extract<ClientConfig, { readonly contender: 'mycelium' }>

export async function connectMycelium(config: MyceliumConfig): Promise<Client> {
  const node = await startClientNode(config)
  return new MyceliumClient(node.primary.state, node)
}

/**
 * A node of the network that keeps no part of the state, as a program has it that uses the
 * libraries: connections to all members, each encrypted and both ends proven (TLS 1.3 with the
 * certificates of the network). Its identity is in a folder already.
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
    // Only members that keep the state hold writers to it.
    policy: createWritePolicy({
      crypto: createCrypto(),
      network: network.id,
      isAuthority: (node) => authorities.has(node),
      mayKeep: () => true,
    }),
  })
}

/**
 * What the library repeats by itself after a failure, it executes once at most; the benchmark adds
 * no try of its own. A call ends within 10 s, the library's default.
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

async function until(look: () => boolean): Promise<void> {
  const deadlineMs = performance.now() + READY_MS_MAX
  while (!look()) {
    if (performance.now() > deadlineMs) throw new Error('the client does not reach all members')
    await delay(POLL_INTERVAL_MS)
  }
}
