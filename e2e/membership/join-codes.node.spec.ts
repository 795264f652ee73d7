/** Joins by short codes over loopback, where nothing is multicast. */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { createSystemClock, dialProtocol } from '@mycelium/fabric'
import { encodeCanonical, JOIN_CODE_PROTOCOL, parseJoinCode } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { redeemAtAny, RESPONDERS_MAX } from '../../components/membership/src/redeem-code.ts'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'

/** The encoding of ristretto255's generator (RFC 9496, appendix A.1), which is a valid share. */
const SHARE = Buffer.from('e2f2ae0a6abc4e71a884a961c500515f58e30b6aa582dd8db6a65945e08d2d76', 'hex')
const host = '127.0.0.1'
let place: Place
let port: number
let aheadMs = 0

const at = (name: string): string[] => ['--data-dir', place.path(name)]
const newCode = async (...args: string[]): Promise<string> =>
  (await must('code', 'create', ...args, ...at('first'))).trim()
const join = (name: string, ...code: string[]) =>
  mycelium('join', ...code, '--at', `${host}:${port}`, ...at(name))
const mistyped = (code: string): string => code.slice(0, -1) + (code.endsWith('7') ? '8' : '7')

beforeAll(async () => {
  place = new Place()
  await must('init', '--name', 'garden', ...at('first'))
  const system = createSystemClock()
  const clock = {
    now: () => system.now() + aheadMs,
    unixMs: () => system.unixMs(),
    schedule: (when: number, run: () => void) => system.schedule(when - aheadMs, run),
  }
  await place.start('first', {}, { clock })
  port = Number(
    /\/tcp\/(\d+)/.exec(await must('status', '--wait', '-o', 'json', ...at('first')))?.[1],
  )
})

afterAll(() => place[Symbol.asyncDispose]())

function framed(message: Parameters<typeof encodeCanonical>[0]): Buffer {
  const body = encodeCanonical(message)
  return Buffer.concat([Buffer.of(0, body.length), body])
}

/** Starts a responder that lacks the code, but claims that every try is right. */
async function startImpostor(index: number, onProof: () => void) {
  const server = createServer((socket: Socket) => {
    socket.on('error', () => {})
    socket.on('data', (chunk: Buffer) => {
      if (chunk.includes(JOIN_CODE_PROTOCOL)) socket.write(chunk)
      if (chunk.includes('hello')) socket.write(framed({ kind: 'share', share: SHARE }))
      if (!chunk.includes('proof')) return
      onProof()
      socket.write(framed({ kind: 'token', sealed: new Uint8Array(64) }))
    })
  }).listen(0, host)
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  return {
    name: '',
    peer: `${index}` as NodeId,
    host,
    port: (server.address() as AddressInfo).port,
  }
}

it('a code admits one node, with its type and roles, however it is typed', async () => {
  const code = await newCode('--type', 'light', '--role', 'camera')
  expect(code).toMatch(/^\w{4}-\w{4}-\w{4}$/)
  expect((await join('second', mistyped(code))).stderr).toContain('wrong: 4 tries are left')
  const { stdout } = await join('second', ...code.toLowerCase().split('-'))
  expect(stdout).toContain('garden')
  expect(await must('identity', 'show', ...at('second'))).toMatch(/^type .*light.*, camera$/m)
  expect((await join('late', code)).stderr).toContain('the code has been used')
  expect((await join('second', code)).stderr).toContain('is a member of')
})

it('five wrong tries end a code, including those that break off, and are audited', async () => {
  const code = await newCode()
  const { tag, secret } = parseJoinCode(code)
  const signal = AbortSignal.timeout(30_000)
  for (const share of [SHARE, SHARE, new Uint8Array(32)]) {
    const socket = await dialProtocol({ host, port, protocol: JOIN_CODE_PROTOCOL, signal })
    socket.write(framed({ kind: 'hello', tag, session: new Uint8Array(16), share }))
    await once(socket, 'data', { signal })
    await once(socket.end(), 'close', { signal })
  }
  const audit = (): Promise<string> => must('audit', 'show', '-o', 'json', ...at('first'))
  await expect.poll(audit, { timeout: 30_000 }).toMatch(/"triesLeft": ?2/)
  expect((await join('late', mistyped(code))).stderr).toContain('wrong: 1 try is left')
  expect((await join('late', mistyped(code))).stderr).toContain('wrong, and 5 wrong tries have')
  expect((await join('late', code)).stderr).toContain('5 wrong tries have ended the code')
  expect(await audit()).toContain('code:locked')
  expect(await audit()).not.toContain(secret.slice(4))
})

it('impostors get one guess each, up to a limit, and do not hide the issuer', async () => {
  const code = parseJoinCode(await newCode())
  const signal = AbortSignal.timeout(30_000)
  let guesses = 0
  const impostors = await Promise.all(
    Array.from({ length: RESPONDERS_MAX + 1 }, (_, index) => startImpostor(index, () => guesses++)),
  )
  const twice = impostors.flatMap((impostor) => [impostor, impostor])
  await expect(redeemAtAny(code, twice, signal)).rejects.toThrow('does not know the code')
  expect(guesses).toBe(RESPONDERS_MAX)
  const issuer = { name: '', peer: 'issuer' as NodeId, host, port }
  const token = await redeemAtAny(code, [...impostors.slice(0, 1), issuer], signal)
  expect(token).toMatch(/^myc1_/)
  // The code has one token, so handing it out twice cannot admit two nodes.
  expect(await redeemAtAny(code, [issuer], signal)).toBe(token)
  // A typing error costs one try, even if the issuer answers at two addresses.
  const wrong = { ...code, secret: mistyped(code.secret) }
  const both = [issuer, { ...issuer, host: 'localhost' }]
  await expect(redeemAtAny(wrong, both, signal)).rejects.toThrow('4 tries are left')
  await expect(redeemAtAny(wrong, both, signal)).rejects.toThrow('3 tries are left')
  await expect(redeemAtAny(code, [], signal)).rejects.toThrow(/no machine .*token create/)
})

it.each([
  [['7QK4-FXM2'], 2, 'has 12 letters and digits'],
  [['7QK4-FXM2-91TD', '--at', 'a b'], 2, '--at takes HOST or HOST:PORT'],
  [['7QK4-FXM2-91TD', '--at', '[::1]:70000'], 2, '--at takes HOST or HOST:PORT'],
  [['7QK4-FXM2-91TD', '--token-file', '-'], 2, 'not both'],
  [['--at', host], 2, '--at is for a join code'],
  [['7QK4-FXM2-91TD'], 2, 'listens only on loopback'],
])('refuses join %j', async (args, exitCode, message) => {
  place.put('local/config.yaml', `listen: [/ip4/${host}/tcp/0]`)
  const outcome = await mycelium(
    'join',
    ...args,
    ...at('late'),
    '--config-dir',
    place.path('local'),
  )
  expect(outcome.stderr).toContain(message)
  expect(outcome.exitCode).toBe(exitCode)
})

it('names the long token if the port speaks another protocol', async () => {
  const server = createServer((socket) => void socket.resume().end('no\n')).listen(0, host)
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const other = `${host}:${(server.address() as AddressInfo).port}`
  const { stderr } = await mycelium('join', '7QK4-FXM2-91TD', '--at', other, ...at('late'))
  expect(stderr).toMatch(/cannot be used at 127.0.0.1, TCP port \d+: .*token create/)
})

it('refuses an unknown code, and one that is an hour old', async () => {
  expect((await join('late', '0000-0000-0000')).stderr).toContain('no such code')
  const code = await newCode()
  aheadMs += 3_600_000
  expect((await join('late', code)).stderr).toContain('the code has expired')
})
