/** Runs the real apt against a server that stalls. The test moves the clock past the limit. */
import { globSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { prepareGuestImage } from '@mycelium/images'
import { type StallingMirror, startStallingMirror } from '@mycelium/test-support/stalling-mirror'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'

const LIMIT_MS = 3_600_000
let mirror: StallingMirror

beforeEach(async () => {
  mirror = await startStallingMirror()
  vi.stubEnv('APT_CONFIG', mirror.aptConfig)
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
})
afterEach(async () => {
  vi.useRealTimers()
  vi.unstubAllEnvs()
  await mirror[Symbol.asyncDispose]()
})

function prepare(more: Parameters<typeof prepareGuestImage>[0] = {}): Promise<unknown> {
  const init = { cacheFolder: mirror.cacheFolder, patienceMs: LIMIT_MS, ...more }
  return prepareGuestImage(init).catch((error: unknown) => error)
}

it('announces a download before its request, and gives up on a silent server', async () => {
  const lines: string[] = []
  const outcome = prepare({ onProgress: (line) => lines.push(line) })
  await mirror.requested
  expect(lines).toEqual([expect.stringMatching(/^downloading for guests: /)])
  vi.advanceTimersByTime(LIMIT_MS)
  const reason: unknown = expect.stringMatching(/no answer within 3600 s$/)
  expect(await outcome).toMatchObject({ code: 'ERR_IMAGES_GUEST', isOffline: true, reason })
  expect(readdirSync(mirror.cacheFolder)).toEqual([])
})

it('counts a server that cannot be reached as offline, without waiting', async () => {
  mirror.close()
  expect(await prepare()).toMatchObject({ code: 'ERR_IMAGES_GUEST', isOffline: true })
})

it('leaves a slow download to apt', async () => {
  const outcome = prepare()
  const socket = await mirror.requested
  socket.write(`HTTP/1.1 200 OK\r\nContent-Length: 999999\r\n\r\n${'x'.repeat(200_000)}`)
  await vi.waitFor(() => {
    const [file = ''] = globSync(join(mirror.cacheFolder, '*/lists/partial/*'))
    expect(statSync(file).size).toBeGreaterThan(0)
  }, 30_000)
  vi.advanceTimersByTime(LIMIT_MS)
  mirror.close()
  expect(await outcome).toMatchObject({ code: 'ERR_IMAGES_GUEST', isOffline: false })
})

it('does not count a server that lacks a file as offline', async () => {
  const outcome = prepare()
  const socket = await mirror.requested
  const refuse = (): boolean => socket.write('HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n')
  socket.on('data', refuse)
  refuse()
  expect(await outcome).toMatchObject({ code: 'ERR_IMAGES_GUEST', isOffline: false })
})

it('does not count a missing apt as offline', async () => {
  const outcome = await prepare({ searchPath: mirror.cacheFolder })
  expect(outcome).toMatchObject({ code: 'ERR_IMAGES_GUEST', isOffline: false })
})
