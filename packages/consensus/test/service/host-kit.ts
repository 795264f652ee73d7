/** Plain libp2p hosts on loopback, which know nothing of Mycelium's membership. */
import { generateKeyPair } from '@libp2p/crypto/keys'
import type { Libp2p, PrivateKey } from '@libp2p/interface'
import { tcp } from '@libp2p/tcp'
import { tls } from '@libp2p/tls'
import { yamux } from '@libp2p/yamux'
import type { NodeId } from '@mycelium/interface'
import { freePorts } from '@mycelium/test-support/member-process'
import { createLibp2p } from 'libp2p'
import { onTestFinished } from 'vitest'
import type { HostComponents } from '../../src/index.ts'

/** The limit of each wait, which suits a busy machine. */
export const PATIENCE = { timeout: 60_000 } as const

export interface Site {
  readonly id: NodeId
  readonly privateKey: PrivateKey
  readonly listen: string
  readonly address: string
}

/** Returns a key and a free port for each host, in the order of their IDs. */
export async function createSites(count: number): Promise<Site[]> {
  const sites = (await freePorts(count)).map(async (port) => {
    const privateKey = await generateKeyPair('Ed25519')
    const [id, listen] = [privateKey.publicKey.toString() as NodeId, `/ip4/127.0.0.1/tcp/${port}`]
    return { id, privateKey, listen, address: `${listen}/p2p/${id}` }
  })
  return (await Promise.all(sites)).sort((one, other) => (one.id < other.id ? -1 : 1))
}

/** Starts a host with one service, and stops it at the end of the test. */
export async function startHost<Service>(
  { privateKey, listen }: Site,
  service: (components: HostComponents) => Service,
): Promise<Libp2p<{ service: Service }>> {
  const host = await createLibp2p<{ service: Service }>({
    privateKey,
    addresses: { listen: [listen] },
    transports: [tcp()],
    connectionEncrypters: [tls()],
    streamMuxers: [yamux()],
    services: { service },
  })
  onTestFinished(() => host.stop())
  return host
}
