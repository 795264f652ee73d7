/** Helpers for the pull tests: credentials, a loopback server and a pull that lists its files. */
import { once } from 'node:events'
import { createServer, type RequestListener, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { pullImage, type PullInit } from '../../src/index.ts'
import { filesIn, newFolder } from '../container-kit.ts'

export const LOGIN = { user: 'ada', password: 'open:sesame ü' } as const
const PAIR = Buffer.from(`${LOGIN.user}:${LOGIN.password}`)
export const BASIC: string = `Basic ${PAIR.toString('base64')}`

/**
 * Serves on loopback until the test ends.
 * @returns the host and port
 */
export async function serve(
  listener: RequestListener,
  server: Server = createServer(),
): Promise<string> {
  await once(server.on('request', listener).listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    server.close().closeAllConnections()
  })
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

/** Pulls an image, and returns its files as an import would see them. */
export async function pulled(name: string, init: Partial<PullInit> = {}): Promise<object> {
  const { folder = join(await newFolder(), 'image') } = init
  await pullImage(name, { folder, pauseMs: 0, ...init })
  return await filesIn(folder)
}
