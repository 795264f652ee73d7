import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { parse } from 'yaml'
import { BUNDLE } from './bundle.ts'
import { must, Place } from './commands-kit.ts'

const program = [process.execPath, BUNDLE]

let place: Place
const at = (name: string): string[] => ['--data-dir', place.path(name)]
const token = async (): Promise<string> => await must('token', 'create', ...at('first'))

beforeAll(async () => {
  place = new Place()
  await must('init', '--name', 'garden', ...at('first'))
  await place.start('first')
})

afterAll(async () => {
  await place[Symbol.asyncDispose]()
})

/** Runs a program with the given standard input. */
async function feed(command: readonly string[], input: string) {
  const [name = '', ...args] = command
  const child = spawn(name, args, { stdio: ['pipe', 'pipe', 'pipe'] })
  const output = Promise.all([text(child.stdout), text(child.stderr)])
  child.stdin.end(input)
  const [exitCode] = (await once(child, 'exit')) as [number | null]
  const [stdout, stderr] = await output
  return { exitCode, stdout, stderr }
}

it('reads a token from standard input', async () => {
  const join = [...program, 'join', ...at('piped'), '--token-file', '-']
  const { exitCode, stdout } = await feed(join, await token())
  expect(stdout).toMatch(/^network {2}garden/m)
  expect(exitCode).toBe(0)
})

it('reads a token from the file named by MYCELIUM_TOKEN_FILE', async () => {
  process.env['MYCELIUM_TOKEN_FILE'] = place.put('token', await token())
  try {
    expect(await must('join', ...at('named'))).toMatch(/^network {2}garden/m)
  } finally {
    delete process.env['MYCELIUM_TOKEN_FILE']
  }
})

it('prompts for a token at a terminal without echoing it', async () => {
  const secret = (await token()).trim()
  const command = [...program, 'join', ...at('typed')].join(' ')
  // script(1) of util-linux provides a pseudo-terminal, which would echo input typed too early.
  const child = spawn('script', ['-qec', command, '/dev/null'], { stdio: ['pipe', 'pipe', 'pipe'] })
  let shown = ''
  child.stdout.on('data', (chunk: Buffer) => {
    shown += chunk.toString()
    if (shown.endsWith('token: ')) child.stdin.write(`${secret}\r`)
  })
  const [exitCode] = (await once(child, 'close')) as [number | null]
  expect(shown).toMatch(/^network {2}garden/m)
  expect(shown).toMatch(/With a short code, .* join CODE/)
  expect(shown).not.toContain(secret.slice(0, 12))
  expect(exitCode).toBe(0)
})

it('identity show prints the same data as a table, as JSON and as YAML', async () => {
  const show = ['identity', 'show', ...at('first')]
  const asJson = JSON.parse(await must(...show, '-o', 'json')) as Readonly<Record<string, unknown>>
  expect(asJson).toMatchObject({ schema: 'mycelium.identity/1', networkName: 'garden' })
  expect(parse(await must(...show, '-o', 'yaml'))).toEqual(asJson)
  expect(await must(...show)).toContain(`node     ${String(asJson['node'])}, an authority`)
})
