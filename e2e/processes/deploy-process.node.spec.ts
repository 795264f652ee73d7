/** Tests `deploy` with a WebAssembly module. */
import { execFileSync } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { ask, EXIT_CONFLICT, EXIT_USAGE } from '@mycelium/component'
import { sampleModule } from '@mycelium/processes'
import type { ProcessView } from '@mycelium/processes/component'
import { missingTools } from '@mycelium/test-support/system'
import { afterAll, afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { must, mycelium, Place, untilNamed } from '../../packages/node/test/commands-kit.ts'

const place = new Place()
const at = (name: string): string[] => ['--data-dir', place.path(name)]
afterAll(() => place[Symbol.asyncDispose]())

/** Encodes an empty command with one page of memory, and one import that takes three integers. */
function importing(call: string): Buffer {
  const sized = (bytes: string): string => String.fromCharCode(bytes.length) + bytes
  const sections = [
    ['\x01', '\x02\x60\0\0\x60\x03\x7f\x7f\x7f\x01\x7f'], // types
    ['\x02', `\x01${sized('wasi_snapshot_preview1')}${sized(call)}\0\x01`], // imports
    ['\x03', '\x01\0'], // functions
    ['\x05', '\x01\0\x01'], // memories
    ['\x07', `\x01${sized('_start')}\0\x01`], // exports
    ['\x0a', '\x01\x02\0\x0b'], // code
  ] as const
  return Buffer.from(`\0asm\x01\0\0\0${sections.map(([id, body]) => id + sized(body)).join('')}`)
}
const SERVER = importing('sock_accept')
const FILTER = importing('path_unlink_file')

describe('without a daemon or a tool, the plan', () => {
  beforeEach(() => void vi.stubEnv('PATH', ''))
  afterEach(() => void vi.unstubAllEnvs())
  const plan = (...args: string[]) => mycelium('deploy', '--plan', ...at('down'), ...args)

  it('gives the model, what it survives and what is refused', async () => {
    const { stdout } = await plan(place.put('app.wasm', SERVER))
    expect(stdout).toMatch(/^model +lock-step: a WASI module/m)
    expect(stdout).toMatch(/^address +a free port at 127.0.0.1 /m)
    expect(stdout).toMatch(/^on failure +any one node may fail or miscompute/m)
    expect(stdout).toMatch(/^refused +threads/m)
  })

  it.each([
    ['My App.WASM', [], { name: 'my-app', listen: '127.0.0.1:0', initialMemoryBytes: 65_536 }],
    ['no-suffix', ['--listen', '80'], { name: 'no-suffix', listen: '127.0.0.1:80' }],
    ['a.yaml', ['--name', 'b', '--memory', '64'], { name: 'b', memoryBytesMax: 2 ** 26 }],
  ])('recognizes %s, with %j', async (name, args, expected) => {
    const { stdout } = await plan(place.put(name, SERVER), '-o', 'json', ...args)
    expect(JSON.parse(stdout)).toMatchObject({
      plan: { kind: 'process', ...expected },
      warnings: [],
    })
  })

  it('says that a module accepts no connections', async () => {
    const file = place.put('filter.wasm', FILTER)
    expect((await plan(file)).stdout).toMatch(/^address +none, .* attach filter/m)
    expect((await plan(file, '--listen', '80')).stdout).toMatch(/^warning: .* sock_accept/m)
  })

  it.each([
    ['a.wasm', /imports wasi_snapshot_preview1.sock_open/, importing('sock_open')],
    ['a.WASM', /is a Linux executable/, '\x7fELF'],
    ['component', /WASI preview 2/, '\0asm\x0d\0\x01\0'],
    ['absent.wasm', /the module cannot be read/, undefined],
    ['a.wasm --memory 257', /at most 256 MiB, got 257/, SERVER],
    ['a.wasm --listen here', /--listen must be PORT or HOST:PORT/, SERVER],
    ['a.wasm --standbys 2', /--standbys is not for .* process run/, SERVER],
    ['a.wasm --replace', /--replace is not for/, SERVER],
    ['a.wasm --no-network', /--no-network is not for/, SERVER],
    ['a.wasm -f b.yaml', /cannot be merged/, SERVER],
    ['compose.yaml --listen 80', /--listen is for the file of a WASI module/, 'services: {}'],
  ])('refuses %s with %s', async (line, message, content) => {
    const [name = '', ...args] = line.split(' ')
    const { stderr, exitCode } = await plan(content ? place.put(name, content) : name, ...args)
    expect(stderr).toMatch(message)
    expect(exitCode).toBe(EXIT_USAGE)
  })
})

it('refuses a module from a pipe', async () => {
  const pipe = place.path('pipe.wasm')
  execFileSync('mkfifo', [pipe])
  const [{ stderr }] = await Promise.all([
    mycelium('deploy', pipe, ...at('down')),
    writeFile(pipe, SERVER),
  ])
  expect(stderr).toContain('give it as a regular file')
})

const why = missingTools(['wasm-opt'], 'binaryen') ?? ''

it.skipIf(why !== '')(
  `a deployed module answers, and project commands point to it${why && ` (not tried: ${why})`}`,
  { timeout: 300_000 },
  async () => {
    await must('init', '--name', 'garden', ...at('a'))
    const first = await place.start('a', { vms: false })
    await must('status', '--wait', ...at('a'))
    for (const name of ['b', 'c']) {
      const token = await must('token', 'create', '--type', 'light', ...at('a'))
      await must('join', '--token-file', place.put('token', token), ...at(name))
      await untilNamed(first, await place.start(name, { vms: false }))
    }
    const metrics = async (): Promise<string> =>
      (await ask(first.socket, { method: 'GET', path: '/metrics' })).text
    expect(await must('ps', ...at('a'))).not.toContain('process list')
    await expect(must('logs', 'counter', ...at('a'))).rejects.toThrow('there is no project counter')
    expect(await metrics()).not.toContain('component="processes"} 1')

    const file = place.put('counter.wasm', await sampleModule('counter'))
    const deploy = ['deploy', file, '--memory', '64', ...at('a')]
    const result = JSON.parse(await must(...deploy, '-o', 'json')) as { process: ProcessView }
    expect(result).toMatchObject({ outcome: 'created', process: { memoryBytesMax: 2 ** 26 } })
    const [host = '', port] = result.process.listen?.address.split(':') ?? []
    expect(await text(connect(Number(port), host).end('\n\n'))).toBe('count 1\ncount 2\n')
    expect(await metrics()).toContain('component="processes"} 1')

    expect(await must('ps', ...at('a'))).toContain('process list')
    for (const verb of ['ps', 'logs', 'rm'])
      await expect(must(verb, 'counter', ...at('a'))).rejects.toThrow('counter is a process')
    expect((await mycelium(...deploy)).exitCode).toBe(EXIT_CONFLICT)
    expect(await must(...deploy, '--name', 'other')).toMatch(/^other runs on .* at 127.0.0.1:\d+/m)
  },
)
