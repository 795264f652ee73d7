import { generateKeyPairSync } from 'node:crypto'
import type { NodeId } from '@mycelium/interface'
import { ConnectionFailures } from '@mycelium/interface/net'
import { createMemoryTransports, type MemoryTransports } from '@mycelium/interface/testing'
import { createNodeChannels } from '../node-channels.ts'
import type { NodeChannels, NodeChannelsInit } from '../node-types.ts'
import { certifyNodeKey, SEED_BYTES } from '../self-signed-certificate.ts'
import { Cable } from './cable.ts'
import { JumpingClock } from './jumping-clock.ts'

const HOST = '127.0.0.1'

/** One node of a {@link MemberNet}. */
export interface NetMember {
  readonly node: NodeId
  /** Its private key. */
  readonly seed: Uint8Array
  readonly channels: NodeChannels
  /** Hosts under which others reach it. */
  hosts: string[]
  /** Its addresses that count as Wi-Fi or a tunnel. */
  spare?: string[]
  /** The nodes through which it adds relayed links. */
  relays: NodeId[]
}

/** A network of members in one process, whose links are real connections that can be cut. */
export class MemberNet implements AsyncDisposable {
  readonly clock: JumpingClock = new JumpingClock()
  /** The failing connections of all members. */
  readonly failures: ConnectionFailures = new ConnectionFailures({ clock: this.clock })
  readonly members: readonly NetMember[]
  /** The transports that carry introductions. */
  readonly wires: MemoryTransports
  /** The nodes that are no longer authorized to have links. */
  readonly outcasts: Set<NodeId> = new Set<NodeId>()
  readonly #cables: Cable[] = []

  /** `inits`: one for each member. */
  constructor(inits: readonly Partial<NodeChannelsInit>[]) {
    const keys = inits.map(() => createKey())
    this.wires = createMemoryTransports(
      { clock: this.clock },
      keys.map(({ node }) => node),
    )
    this.members = keys.map((key, index) => this.#make(key, index, inits[index] ?? {}))
  }

  #make(
    { node, seed }: Pick<NetMember, 'node' | 'seed'>,
    index: number,
    init: Partial<NodeChannelsInit>,
  ): NetMember {
    const transport = this.wires.transports[index]
    if (transport === undefined) throw new Error(`no transport for ${node}`)
    const mayLink = (other: NodeId): boolean => !this.outcasts.has(other)
    const trust = { nodeOf, keyOf, mayLink }
    const spareAmong = (all: readonly string[]): string[] =>
      all.filter((address) => member.spare?.includes(address))
    const member: NetMember = {
      node,
      seed,
      hosts: [HOST],
      relays: [],
      channels: createNodeChannels(
        { clock: this.clock, transport, trust, spareAmong, failures: this.failures },
        {
          credentials: certifyNodeKey('member', seed),
          listen: { hosts: [HOST], port: 0 },
          reachable: () => member.hosts,
          relays: () => member.relays,
          ...init,
        },
      ),
    }
    return member
  }

  async start(): Promise<this> {
    await Promise.all(this.members.map(async ({ channels }) => await channels.start()))
    return this
  }

  /**
   * One more wire to a port of a member, at a loopback address of its own.
   *
   * @returns it, and the address
   */
  async wireTo(
    member: NetMember,
    to: 'port' | 'webSocketPort' = 'port',
  ): Promise<{ readonly cable: Cable; readonly host: string }> {
    const port = member.channels[to]
    if (port === undefined) throw new Error('start it first')
    const cable = new Cable({ host: HOST, port })
    this.#cables.push(cable)
    const host = `127.0.0.${this.#cables.length + 1}`
    await cable.listen({ host, port })
    return { cable, host }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.members.map(async ({ channels }) => await channels.stop()))
    this.failures[Symbol.dispose]()
    await Promise.all(this.#cables.map(async (cable) => await cable.close()))
  }
}

function createKey(): Pick<NetMember, 'node' | 'seed'> {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519')
  const tail = (der: Buffer): Uint8Array => Uint8Array.from(der.subarray(-SEED_BYTES))
  return {
    node: nodeOf(tail(publicKey.export({ type: 'spki', format: 'der' }))),
    seed: tail(privateKey.export({ type: 'pkcs8', format: 'der' })),
  }
}

/** Derives a node ID from a public key. Here it is the key itself, in 43 characters. */
function nodeOf(publicKey: Uint8Array): NodeId {
  return Buffer.from(publicKey).toString('base64url') as NodeId
}

function keyOf(node: NodeId): Uint8Array | undefined {
  const key = Buffer.from(node, 'base64url')
  return key.byteLength === SEED_BYTES ? key : undefined
}
