import { createSeededRandom, createVirtualClock } from '@mycelium/simulator'
import type { NodeId } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import { DirectAttempts } from '../src/direct-attempts.ts'
import { SessionDialler } from '../src/session-dialler.ts'

const RELAY = 'relay' as NodeId
const ADDRESS = 'wss://host'

function createDialler(
  link?: string,
  attempts = new DirectAttempts(createVirtualClock(), 1),
  { linksMax = 2, localAddresses = (): readonly string[] => [] } = {},
): SessionDialler {
  const deps = {
    random: createSeededRandom(1),
    tls: { certificate: '', privateKey: '' },
    peerOf: () => undefined,
    askRelay: () => Promise.reject(new Error('nobody is there')),
    attempts,
    spareAmong: () => [],
  }
  const [session, token] = [new Uint8Array(16), new Uint8Array(32)]
  const ends = { local: 'here' as NodeId, remote: 'there' as NodeId }
  const rest = { purpose: 'p', linksMax, localAddresses, link }
  return new SessionDialler(deps, { ...ends, session, token, ...rest })
}

interface Peer {
  readonly hosts: readonly string[]
  readonly webSockets: readonly string[]
  /** The working links to this peer. */
  readonly up: readonly string[]
}

/** Returns the keys of the paths to a peer. */
function paths(
  { hosts = ['10.0.0.1'], up = [], webSockets = [ADDRESS] }: Partial<Peer>,
  dialler = createDialler(),
): string[] {
  const answer = { hosts, port: 7, webSockets }
  return dialler.paths(answer, { relays: [RELAY], up }).map(({ key }) => key)
}

describe('paths to a peer', () => {
  const relayed = `through ${RELAY}`

  it('are its addresses, WebSockets and relays; loopback only if there is nothing else', () => {
    const hosts = ['127.0.0.1', '10.0.0.1', 'fd00::1', '10.0.0.2']
    expect(paths({ hosts })).toEqual(['10.0.0.1:7', '[fd00::1]:7', ADDRESS, relayed])
    expect(paths({ hosts: ['127.0.0.1'] })).toEqual(['127.0.0.1:7', ADDRESS, relayed])
    const webSockets = ['ws://[::1]:1', 'ws://127.0.0.1', 'ws://[fd00::1]:1', 'ws://10.0.0.1']
    expect(paths({ hosts: [], webSockets })).toEqual([...webSockets.slice(2), relayed])
  })

  it('prefer other addresses to failed ones, but keep those with a working link', async () => {
    const attempts = new DirectAttempts(createVirtualClock(), 1)
    const dialler = createDialler(undefined, attempts)
    const { signal } = new AbortController()
    const peer = { hosts: ['10.0.0.1', '10.0.0.2', '10.0.0.3'], webSockets: [] }
    for (const host of ['10.0.0.1', '10.0.0.2']) {
      const attempt = attempts.make(`${host}:7`, () => Promise.reject(new Error('dead')), signal)
      await expect(attempt).rejects.toThrow('dead')
    }
    expect(paths(peer, dialler)).toEqual(['10.0.0.3:7', '10.0.0.1:7', relayed])
    expect(paths({ ...peer, up: ['10.0.0.2:7'] }, dialler)).toEqual([
      '10.0.0.2:7',
      '10.0.0.3:7',
      relayed,
    ])
  })

  it('pair each local address with each remote address, disjoint pairs first', () => {
    const init = { linksMax: 5, localAddresses: () => ['10.0.1.1', '10.0.2.1', 'fd01::1'] }
    const dialler = createDialler(undefined, undefined, init)
    const hosts = ['10.0.0.1', '10.0.0.2', 'fd00::1']
    expect(paths({ hosts, webSockets: [] }, dialler)).toEqual([
      '10.0.1.1 > 10.0.0.1:7',
      '10.0.2.1 > 10.0.0.2:7',
      'fd01::1 > [fd00::1]:7',
      '10.0.2.1 > 10.0.0.1:7',
      '10.0.1.1 > 10.0.0.2:7',
      relayed,
    ])
  })

  it('omit WebSockets while a direct link works, except one that is already connected', () => {
    const [direct] = paths({})
    if (direct === undefined) throw new Error('no direct way')
    expect(paths({ up: [relayed] })).toEqual([direct, ADDRESS, relayed])
    expect(paths({ up: [direct] })).toEqual([direct, relayed])
    expect(paths({ up: [direct, ADDRESS] })).toEqual([direct, ADDRESS, relayed])
  })

  it('use a WebSocket only when the direct paths have failed', async () => {
    const attempts = new DirectAttempts(createVirtualClock(), 1)
    const { signal } = new AbortController()
    const [direct, webSocket] = createDialler(undefined, attempts).paths(
      { hosts: ['10.0.0.1'], port: 7, webSockets: ['ws://none.invalid'] },
      { relays: [], up: [] },
    )
    if (!direct || !webSocket) throw new Error('a way is missing')
    const connected = webSocket.connect({ signal })
    await attempts.make(direct.key, async () => {}, signal)
    await expect(connected).rejects.toThrow('10.0.0.1:7 can be reached directly')
  })

  it('can be restricted to a single path', () => {
    expect(paths({}, createDialler(ADDRESS))).toEqual([ADDRESS])
    expect(paths({}, createDialler(relayed))).toEqual([relayed])
    expect(paths({}, createDialler('none'))).toEqual([])
  })
})
