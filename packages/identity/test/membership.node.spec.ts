import { afterEach, describe, expect, test } from 'vitest'
import { SESSION_MARGIN_MS, SESSION_MS } from '../src/constants.ts'
import type { CreateTokenInit } from '../src/membership-types.ts'
import { createMemoryDisk } from '../src/testing/memory-store.ts'
import { dial, isConnected, startNode, until } from './kit/libp2p-node.ts'
import type { TestNode, TestNodeInit } from './kit/libp2p-node.ts'
import { createShiftedClock } from './kit/shifted-clock.ts'

const DAY_MS = 24 * 3_600_000
const nodes: TestNode[] = []

async function start(init?: TestNodeInit): Promise<TestNode> {
  const node = await startNode(init)
  nodes.push(node)
  return node
}

afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.destroy()))
})

async function join(node: TestNode, issuer: TestNode, init?: CreateTokenInit): Promise<void> {
  const { text } = await issuer.membership.createToken(init)
  await node.membership.join(text, { dial: () => dial(node, issuer) })
  await until([issuer], () => issuer.membership.status().members.length > 0)
}

function bound(target: object, key: string | symbol): unknown {
  const value: unknown = Reflect.get(target, key, target)
  return typeof value === 'function' ? (value.bind(target) as unknown) : value
}

const serialOf = (node: TestNode): string =>
  node.membership.status().network?.certificate.serial.join() ?? ''

describe('a session', () => {
  test('is re-authenticated every hour without interrupting streams', async () => {
    const clock = createShiftedClock()
    const [first, second] = [await start({ clock }), await start({ clock })]
    await first.membership.createNetwork({ name: 'home' })
    await join(second, first)
    const echoed: string[] = []
    await first.libp2p.handle('/echo/1.0', (stream) => {
      stream.addEventListener('message', ({ data }) => void stream.send(data))
    })
    const stream = await second.libp2p.dialProtocol(first.libp2p.peerId, '/echo/1.0')
    stream.addEventListener('message', ({ data }) => {
      echoed.push(new TextDecoder().decode(data.subarray()))
    })
    const proofs = (node: TestNode): number =>
      node.audit.filter(({ event }) => event === 'member:proven').length
    for (const hour of [1, 2, 3]) {
      clock.leap(SESSION_MS - SESSION_MARGIN_MS)
      await until([first, second], () => proofs(first) > hour && proofs(second) > hour)
    }
    stream.send(new TextEncoder().encode('still here'))
    await until([second], () => echoed.join('') === 'still here')
    expect(second.libp2p.getConnections()).toHaveLength(1)
  })

  test('that is not re-authenticated in time is closed with its connection', async () => {
    const clock = createShiftedClock()
    const [first, second] = [await start({ clock }), await start({ clock })]
    await first.membership.createNetwork({ name: 'home' })
    await join(second, first)
    clock.leap(SESSION_MS)
    await until([first, second], () => !isConnected(first, second) && !isConnected(second, first))
  })

  test('continues with an expired certificate, but new connections are refused', async () => {
    const clock = createShiftedClock()
    const [first, second, third] = [
      await start({ clock }),
      await start({ clock }),
      await start({ clock }),
    ]
    await first.membership.createNetwork({ name: 'home' })
    await join(second, first, { nodeType: 'hypha' })
    await join(third, first, { nodeType: 'hypha' })
    await dial(third, second)
    await until([second], () => second.membership.status().members.length === 2)
    await first.destroy()
    clock.leapWall(8 * DAY_MS)
    const degraded = (node: TestNode): boolean =>
      node.membership.status().members.some(({ isDegraded }) => isDegraded)
    clock.leap(SESSION_MS - SESSION_MARGIN_MS)
    await until([second, third], () => degraded(second) && degraded(third), 'degradation')
    expect(isConnected(second, third)).toBe(true)
    expect(second.membership.status().network?.isDegraded).toBe(true)
    await third.libp2p.hangUp(second.libp2p.peerId)
    await until([second], () => !isConnected(second, third))
    await expect(dial(third, second)).rejects.toThrow('certificate-expired')
  })
})

describe('a certificate', () => {
  test('is renewed by any authority after a third of its lifetime', async () => {
    const clock = createShiftedClock()
    const [first, second] = [await start({ clock }), await start({ clock })]
    await first.membership.createNetwork({ name: 'home' })
    await join(second, first, { nodeType: 'hypha', roles: ['storage'] })
    const before = [serialOf(first), serialOf(second)]
    clock.leapWall(2 * DAY_MS)
    await first.membership.renew()
    expect(serialOf(second)).toBe(before[1])
    clock.leapWall(0.4 * DAY_MS)
    await until([second], () => serialOf(second) !== before[1])
    expect(second.membership.status().network?.certificate).toMatchObject({
      nodeType: 'hypha',
      roles: ['storage'],
    })
    expect(serialOf(first)).not.toBe(before[0])
  })

  test('that expired while its holder was switched off is renewed by an authority', async () => {
    const clock = createShiftedClock()
    const [first, second] = [await start({ clock }), await start({ clock })]
    await first.membership.createNetwork({ name: 'home' })
    await join(second, first, { nodeType: 'hypha' })
    await second.libp2p.hangUp(first.libp2p.peerId)
    await until([first], () => !isConnected(first, second))
    clock.leapWall(10 * DAY_MS)
    await first.membership.renew()
    const before = serialOf(second)
    await dial(second, first)
    await until([first], () => isConnected(first, second))
    expect(serialOf(second)).not.toBe(before)
    expect(second.membership.status().network?.isDegraded).toBe(false)
  })

  test('that was renewed replaces the old one: revoking it closes connections', async () => {
    const [first, second] = [await start(), await start()]
    await first.membership.createNetwork({ name: 'home' })
    await join(second, first, { nodeType: 'hypha' })
    const proofs = first.audit.filter(({ event }) => event === 'member:proven').length
    await second.membership.renew()
    await until(
      [first],
      () => first.audit.filter(({ event }) => event === 'member:proven').length > proofs,
    )
    const { serial } = second.membership.status().network!.certificate
    await first.membership.revoke({ serial }, 'removed')
    await until([first, second], () => !isConnected(first, second) && !isConnected(second, first))
  })

  test('that was revoked is not renewed', async () => {
    const [first, second] = [await start(), await start()]
    await first.membership.createNetwork({ name: 'home' })
    await join(second, first, { nodeType: 'hypha' })
    const { serial } = second.membership.status().network!.certificate
    await first.membership.revoke({ serial }, 'removed')
    await until([first, second], () => !isConnected(first, second) && !isConnected(second, first))
    await expect(dial(second, first)).rejects.toThrow('revoked')
    await expect(second.membership.renew()).rejects.toMatchObject({
      code: 'ERR_IDENTITY_THRESHOLD',
    })
  })
})

describe('a certificate that is not yet valid', () => {
  const hasBegun = (node: TestNode): boolean =>
    node.membership.status().network!.certificate.notBefore <= Date.now() / 1000

  test('is replaced by its authority once the clock is right, and others can join', async () => {
    const clock = createShiftedClock()
    const first = await start({ clock })
    await first.membership.createNetwork({ name: 'home' })
    clock.leapWall(400 * DAY_MS)
    await until([first], () => !hasBegun(first))
    clock.leapWall(-400 * DAY_MS)
    await until([first], () => hasBegun(first))
    await join(await start(), first)
  })

  test('is replaced for a non-authority member on its second dial', async () => {
    const clock = createShiftedClock()
    clock.leapWall(DAY_MS / 2)
    const [first, second] = [await start({ clock }), await start({ clock })]
    await first.membership.createNetwork({ name: 'home' })
    await join(second, first, { nodeType: 'hypha' })
    await second.libp2p.hangUp(first.libp2p.peerId)
    await until([first], () => !isConnected(first, second))
    clock.leapWall(-DAY_MS / 2)
    await first.membership.renew()
    await expect(dial(second, first)).rejects.toThrow('certificate-not-yet-valid')
    await dial(second, first)
    expect(hasBegun(second)).toBe(true)
  })

  test('is replaced over an established connection, which stays open', async () => {
    const clock = createShiftedClock()
    clock.leapWall(DAY_MS / 2)
    const [first, second] = [await start({ clock }), await start({ clock })]
    await first.membership.createNetwork({ name: 'home' })
    await join(second, first, { nodeType: 'hypha' })
    clock.leapWall(-DAY_MS / 2)
    await first.membership.renew()
    await until([second], () => hasBegun(second))
    expect(isConnected(second, first)).toBe(true)
  })

  test('only by the clock of its holder is still accepted', async () => {
    const [right, behind] = [createShiftedClock(), createShiftedClock()]
    const [first, second] = [await start({ clock: right }), await start({ clock: behind })]
    await first.membership.createNetwork({ name: 'home' })
    for (const clock of [right, behind]) clock.leapWall(DAY_MS)
    await join(second, first, { nodeType: 'hypha' })
    await second.libp2p.hangUp(first.libp2p.peerId)
    behind.leapWall(-600_000)
    await dial(second, first)
    expect(isConnected(second, first)).toBe(true)
  })

  test('makes a joiner whose clock is behind report a clock error', async () => {
    const clock = createShiftedClock()
    clock.leapWall(-600_000)
    const [first, second] = [await start(), await start({ clock })]
    await first.membership.createNetwork({ name: 'home' })
    await expect(join(second, first)).rejects.toThrow('on the issuer is or was wrong')
  })
})

describe('a member that was offline', () => {
  test('accepts a peer certified by an authority that it did not know', async () => {
    const [first, second, third] = [await start(), await start(), await start()]
    await first.membership.createNetwork({ name: 'home' })
    await join(third, first, { nodeType: 'hypha' })
    await third.libp2p.hangUp(first.libp2p.peerId)
    await until([first], () => !isConnected(first, third))
    await join(second, first)
    await first.destroy()
    await second.membership.renew()
    expect(third.membership.status().network?.authorities).toEqual([first.membership.node])
    await dial(third, second)
    await until([second, third], () => isConnected(second, third) && isConnected(third, second))
    expect(third.membership.status().network?.authorities).toContain(second.membership.node)
  })
})

describe('a rotation of the isolation key', () => {
  test('distributes the new key, which members use once the old one has expired', async () => {
    const clock = createShiftedClock()
    const [first, second] = [await start({ clock }), await start({ clock })]
    await first.membership.createNetwork({ name: 'home' })
    await join(second, first)
    await first.membership.rotateIsolationKey()
    const keys = (): number =>
      second.membership.state?.isolationHashes(clock.unixMs() / 1000).length ?? 0
    await until([second], () => keys() === 2)
    await until([second], () => second.membership.status().network?.lacksIsolationKey === false)
    await second.libp2p.hangUp(first.libp2p.peerId)
    await until([first], () => !isConnected(first, second))
    clock.leapWall(1.1 * DAY_MS)
    expect(keys()).toBe(1)
    await dial(second, first)
    await until([first], () => isConnected(first, second))
  })
})

describe('a rotation of the network key', () => {
  test('by its holder, or by the authorities if it is gone, reaches all members', async () => {
    const [first, second, third] = [await start(), await start(), await start()]
    await first.membership.createNetwork({ name: 'home' })
    await join(second, first)
    await join(third, first)
    await dial(third, second)
    const rotations = (node: TestNode): number => node.membership.status().network!.rotations
    await first.membership.rotateNetworkKey('scheduled')
    await until([second, third], () => rotations(second) === 1 && rotations(third) === 1)
    await expect(second.membership.rotateNetworkKey('scheduled')).rejects.toMatchObject({
      code: 'ERR_IDENTITY_NOT_AUTHORITY',
    })
    await first.destroy()
    await second.membership.rotateNetworkKey('emergency')
    await until([third], () => rotations(third) === 2)
    await second.membership.renew()
    // The certificate is of a key epoch that absent nodes cannot know, so the rotations accompany
    // it.
    expect(second.membership.status().network?.certificate.epoch).toBe(2)
  })
})

describe('a rotation of a node’s key', () => {
  test('preserves its membership and its authority role', async () => {
    const disk = createMemoryDisk()
    const [first, second] = [await start(), await start({ store: disk.open() })]
    await first.membership.createNetwork({ name: 'home' })
    await join(second, first, { roles: ['storage'] })
    const old = second.membership.node
    const next = await second.membership.rotateNodeKey()
    await until([first], () => {
      const authorities = first.membership.status().network?.authorities ?? []
      return authorities.includes(next) && !authorities.includes(old)
    })
    // The node keeps using the old key until it restarts.
    expect(isConnected(second, first)).toBe(true)
    await second.membership.renew()
    await second.destroy()
    const again = await start({ store: disk.open() })
    expect(again.membership.node).toBe(next)
    await dial(again, first)
    await until([first], () => isConnected(first, again))
    await until([again], () => again.membership.status().network?.isAuthority === true)
    expect(again.membership.status().network).toMatchObject({
      certificate: { roles: ['storage'] },
    })
  })

  test('works for the only authority, without any other node', async () => {
    const disk = createMemoryDisk()
    const first = await start({ store: disk.open() })
    await first.membership.createNetwork({ name: 'home' })
    const next = await first.membership.rotateNodeKey()
    await first.destroy()
    const again = await start({ store: disk.open() })
    expect(again.membership.node).toBe(next)
    expect(again.membership.status().network?.authorities).toEqual([next])
    const second = await start()
    await join(second, again)
  })

  test('that was interrupted by a crash is completed at the next start', async () => {
    const disk = createMemoryDisk()
    const store = disk.open()
    // Simulate a power loss after the next key is recorded, but before it replaces the old one.
    const failing = new Proxy(store, {
      get(target, key) {
        if (key !== 'write') return bound(target, key)
        return (...[name, bytes]: Parameters<typeof store.write>) => {
          const isFirst = name !== 'node-key' || target.disk.written.includes('genesis') === false
          if (!isFirst) return Promise.reject(new Error('no power'))
          return target.write(name, bytes)
        }
      },
    })
    const first = await start({ store: failing })
    await first.membership.createNetwork({ name: 'home' })
    await expect(first.membership.rotateNodeKey()).rejects.toThrow('no power')
    disk.crash()
    await first.libp2p.stop()
    const again = await start({ store: disk.open() })
    expect(again.membership.node).not.toBe(first.membership.node)
    expect(again.membership.status().network?.authorities).toEqual([again.membership.node])
    const second = await start()
    await join(second, again)
  })
})

describe('persistence', () => {
  test('the use of a token is stored before the welcome, and survives a crash', async () => {
    const disk = createMemoryDisk()
    const first = await start({ store: disk.open() })
    await first.membership.createNetwork({ name: 'home' })
    const { text } = await first.membership.createToken()
    const [second, third] = [await start(), await start()]
    const release = disk.hold()
    const joining = second.membership.join(text, { dial: () => dial(second, first) })
    // The join proceeds until the token's use must be written, and then waits for the disk.
    await until([second], () => second.libp2p.getDialQueue().length === 1)
    expect(second.membership.state).toBeUndefined()
    release()
    await joining
    disk.crash()
    await first.libp2p.stop()
    const again = await start({ store: disk.open() })
    expect(again.membership.node).toBe(first.membership.node)
    expect(again.membership.tokens()).toMatchObject([
      { state: 'used', usedBy: second.membership.node },
    ])
    const refused = third.membership.join(text, { dial: () => dial(third, again) })
    await expect(refused).rejects.toThrow('the token was used by another node before')
    // The node that used the token connects with its certificate.
    await dial(second, again)
    await until([again], () => isConnected(again, second))
  })

  test('if the use of a token cannot be stored, its holder is not admitted', async () => {
    const store = createMemoryDisk().open()
    let isFull = false
    const full = new Proxy(store, {
      get(target, key) {
        if (key !== 'write') return bound(target, key)
        return (...[name, bytes]: Parameters<typeof store.write>) =>
          isFull && name === 'tokens'
            ? Promise.reject(new Error('no space'))
            : target.write(name, bytes)
      },
    })
    const [first, second] = [await start({ store: full }), await start()]
    await first.membership.createNetwork({ name: 'home' })
    const { text } = await first.membership.createToken()
    isFull = true
    const joining = second.membership.join(text, { dial: () => dial(second, first) })
    await expect(joining).rejects.toThrow('cannot admit nodes now')
    expect(second.membership.state).toBeUndefined()
  })

  test('a write failure on the joining node is reported', async () => {
    const disk = createMemoryDisk()
    const [first, second] = [await start(), await start({ store: disk.open() })]
    await first.membership.createNetwork({ name: 'home' })
    const { text } = await first.membership.createToken()
    disk.failure = new Error('no space')
    const joining = second.membership.join(text, { dial: () => dial(second, first) })
    await expect(joining).rejects.toThrow('no space')
  })

  test('a write failure on the issuer admits nobody, and the token stays valid', async () => {
    const disk = createMemoryDisk()
    const first = await start({ store: disk.open() })
    await first.membership.createNetwork({ name: 'home' })
    const { text } = await first.membership.createToken()
    const second = await start()
    disk.failure = new Error('no space')
    const join = (): Promise<unknown> =>
      second.membership.join(text, { dial: () => dial(second, first) })
    await expect(join()).rejects.toThrow('cannot admit nodes now')
    expect(first.membership.tokens()).toMatchObject([{ state: 'open' }])
    disk.failure = undefined
    await join()
    await until([first], () => isConnected(first, second))
  })
})
