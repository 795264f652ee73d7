import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { createInterface } from 'node:readline'
import { onTestFinished } from 'vitest'
import type { NativeEngine } from '../../src/testing.ts'

/** On the loopback of the engine's own network, for ada alone. @returns host and port */
export async function startRegistry(native: NativeEngine): Promise<string> {
  const home = `/proc/${native.pid}/root/tmp`
  await writeFile(
    `${home}/users`,
    'ada:$2b$04$abcdefghijklmnopqrstuuCYhJMbRE.2T7zAkyFOoPoWJul1rwtb2\n',
  )
  const auth = { htpasswd: { realm: 'test', path: `${home}/users` } }
  const storage = { filesystem: { rootdirectory: `${home}/registry` } }
  await writeFile(
    `${home}/config.yml`,
    JSON.stringify({ version: '0.1', storage, auth, http: { addr: '127.0.0.1:0' } }),
  )
  const words = ['setpriv', '--pdeathsig=KILL', 'docker-registry', 'serve', `${home}/config.yml`]
  const child = spawn('nsenter', [`--target=${native.pid}`, '--net', ...words], {
    env: { PATH: process.env['PATH'], OTEL_TRACES_EXPORTER: 'none' },
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  const closed = once(child, 'close')
  onTestFinished(async () => {
    child.kill('SIGKILL')
    await closed
  })
  return await new Promise((resolve) => {
    createInterface(child.stderr).on('line', (line) => {
      const host = /listening on (127\.0\.0\.1:\d+)/.exec(line)?.[1]
      if (host !== undefined) resolve(host)
    })
  })
}
