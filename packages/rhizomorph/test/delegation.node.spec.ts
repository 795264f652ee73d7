/** Tests delegated certificates, with which another process opens links in a node's name. */
import { generateKeyPairSync, type KeyObject, X509Certificate } from 'node:crypto'
import type { NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { createSystemRandom } from '@mycelium/identity'
import { afterEach, describe, expect, it } from 'vitest'
import { linkPeerIn, type NodeKeys } from '../src/link-peer.ts'
import { createNodeChannels } from '../src/node-channels.ts'
import type { NodeChannels } from '../src/node-types.ts'
import {
  certifyNodeKey,
  delegateLinks,
  DELEGATION_MS_MAX,
  publicKeyIn,
} from '../src/self-signed-certificate.ts'
import type { TlsCredentials } from '../src/tls-sockets.ts'
import { JumpingClock } from '../src/testing/jumping-clock.ts'

const keys: NodeKeys = {
  nodeOf: (key) => Buffer.from(key).toString('base64url') as NodeId,
  keyOf: (node) => {
    const key = Buffer.from(node, 'base64url')
    return key.byteLength === 32 ? key : undefined
  },
}

interface Node {
  readonly node: NodeId
  readonly seed: Uint8Array
  readonly credentials: TlsCredentials
}

function createNode(fill: number): Node {
  const seed = new Uint8Array(32).fill(fill)
  const credentials = certifyNodeKey('node', seed)
  const key = publicKeyIn(new X509Certificate(credentials.certificate))
  if (key === undefined) throw new Error('no key')
  return { node: keys.nodeOf(key), seed, credentials }
}

const pair = (): { publicKey: KeyObject; privateKey: KeyObject } => generateKeyPairSync('ed25519')
const [one, two] = [createNode(1), createNode(2)]
const clock = new JumpingClock()
const now = Math.floor(clock.unixMs() / 1_000) * 1_000
const init = { purpose: 'vm/7/', from: now - 1_000, until: now + 60_000 }

describe('a delegated link certificate', () => {
  const { publicKey } = pair()

  it('identifies the node for a purpose prefix, during its validity period', () => {
    const certificate = new X509Certificate(delegateLinks(one, { ...init, publicKey }))
    const delegation = { purpose: 'vm/7/', untilUnixMs: init.until }
    expect(linkPeerIn(certificate, keys, now)).toEqual({ node: one.node, delegation })
    expect(linkPeerIn(certificate, keys, init.from - 1)).toBeUndefined()
    expect(linkPeerIn(certificate, keys, init.until - 1)).toBeDefined()
    expect(linkPeerIn(certificate, keys, init.until)).toBeUndefined()
  })

  it('is valid on both sides of the year 2050, when the X.509 time format changes', () => {
    const from = Date.UTC(2049, 11, 31, 23)
    const times = { ...init, from, until: from + 2 * 3_600_000 }
    const certificate = new X509Certificate(delegateLinks(one, { ...times, publicKey }))
    expect(linkPeerIn(certificate, keys, from)?.delegation?.untilUnixMs).toBe(times.until)
  })

  it('identifies no node if another node signed it, or if the issuer is not a node', () => {
    const forged = delegateLinks({ node: one.node, seed: two.seed }, { ...init, publicKey })
    expect(linkPeerIn(new X509Certificate(forged), keys, now)).toBeUndefined()
    const nobody = delegateLinks({ node: 'me' as NodeId, seed: one.seed }, { ...init, publicKey })
    expect(linkPeerIn(new X509Certificate(nobody), keys, now)).toBeUndefined()
  })

  it('is not issued for other keys, for longer than 24 h, or without a purpose', () => {
    const bad = (change: Partial<Parameters<typeof delegateLinks>[1]>) => () =>
      delegateLinks(one, { ...init, publicKey, ...change })
    expect(bad({ publicKey: generateKeyPairSync('x25519').publicKey })).toThrow(TypeError)
    expect(bad({ until: init.from + DELEGATION_MS_MAX + 1 })).toThrow(RangeError)
    expect(bad({ until: init.from })).toThrow(RangeError)
    expect(bad({ purpose: '' })).toThrow(RangeError)
    expect(bad({ purpose: 'p'.repeat(65) })).toThrow(RangeError)
  })
})

describe('a process with a delegated certificate', () => {
  let running: NodeChannels[] = []
  afterEach(async () => {
    await Promise.all(running.map(async (channels) => await channels.stop()))
    running = []
  })

  async function start(credentials: readonly [TlsCredentials, TlsCredentials], graceMs = 1) {
    const { transports } = createMemoryTransports({ clock }, [one.node, two.node])
    running = transports.map((transport, index) =>
      createNodeChannels(
        {
          clock,
          random: createSystemRandom(),
          transport,
          trust: { ...keys, mayLink: () => true },
        },
        {
          credentials: credentials[index] ?? one.credentials,
          listen: { hosts: ['127.0.0.1'], port: 0 },
          reachable: () => ['127.0.0.1'],
          graceMs,
          retryMs: 1,
        },
      ),
    )
    await Promise.all(running.map(async (channels) => await channels.start()))
    const [near, far] = running
    if (near === undefined || far === undefined) throw new Error('they are two')
    return { near, far }
  }

  function delegate(node: Node): TlsCredentials {
    const { publicKey, privateKey } = pair()
    const until = clock.unixMs() + 60_000
    return {
      certificate: delegateLinks(node, { ...init, publicKey, until }),
      privateKey: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    }
  }

  it('opens links only for its purpose, until the certificate expires', async () => {
    const { near, far } = await start([delegate(one), two.credentials])
    const accepted = far.accept('')[Symbol.asyncIterator]()
    const channel = await near.open(two.node, 'vm/7/memory')
    const { value } = await accepted.next()
    expect([value?.remote, value?.purpose]).toEqual([one.node, 'vm/7/memory'])
    await expect(near.open(two.node, 'vm/8/memory')).rejects.toMatchObject({
      code: 'ERR_BULK_UNREACHABLE',
    })
    const closed = new Promise((resolve) => {
      channel.addEventListener('closed', resolve)
    })
    clock.jump(61_000)
    await closed
  })

  it.each(['opens', 'accepts'])('that %s continues with a renewed certificate', async (how) => {
    const isOpener = how === 'opens'
    const own = delegate(isOpener ? one : two)
    const { near, far } = await start(
      isOpener ? [own, two.credentials] : [one.credentials, own],
      60_000,
    )
    const accepted = far.accept('')[Symbol.asyncIterator]()
    const channel = await near.open(two.node, 'vm/7/memory')
    const { value: other } = await accepted.next()
    const renewing = isOpener ? near : far
    clock.jump(30_000)
    renewing.renew(delegate(isOpener ? one : two))
    const suspended = new Promise((resolve) => {
      channel.addEventListener('suspended', resolve)
    })
    clock.jump(31_000)
    await suspended
    await channel.send(Uint8Array.of(1))
    const received = await other?.receive().next()
    expect([...(received?.value?.bytes ?? [])]).toEqual([1])
  })

  it.each([
    ['is valid only from', 600_000],
    ['expired at', -600_000],
  ])('is refused with both times if its certificate %s another time', async (words, aheadMs) => {
    const { publicKey, privateKey } = pair()
    const from = clock.unixMs() + aheadMs
    const untimely = {
      certificate: delegateLinks(two, { ...init, publicKey, from, until: from + 60_000 }),
      privateKey: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    }
    const { near, far } = await start([one.credentials, untimely])
    for (const end of [near, far]) end.accept('')
    await expect(near.open(two.node, 'vm/7/memory')).rejects.toThrow(
      new RegExp(`${words} 2.*Z, and it is 2.*Z here: check the clocks`),
    )
    await expect(far.open(one.node, 'vm/7/memory')).rejects.toMatchObject({
      code: 'ERR_BULK_UNREACHABLE',
    })
  })

  it('accepts links only for its purpose', async () => {
    const { near, far } = await start([one.credentials, delegate(two)])
    far.accept('')
    const channel = await near.open(two.node, 'vm/7/memory')
    expect(channel.links()).toHaveLength(1)
    await expect(near.open(two.node, 'vm/8/memory')).rejects.toMatchObject({
      code: 'ERR_BULK_UNREACHABLE',
    })
  })
})
