/** How `exec` tells the service from the command. The fake daemon's project has one service. */
import { pathsOf } from '@mycelium/component/cli'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { mycelium, Place } from './commands-kit.ts'
import { FakeDaemon } from './fake-daemon.ts'

const place = new Place()
const daemon = new FakeDaemon()

beforeAll(() => daemon.listen(pathsOf({ dataDir: place.folder }).socket))
afterAll(async () => {
  daemon[Symbol.dispose]()
  await place[Symbol.asyncDispose]()
})

async function exec(words: string) {
  daemon.play({ text: 'web' })
  return await mycelium('--data-dir', place.folder, 'exec', ...words.split(' '))
}

it.each([
  ['shop -- ls -l', 'web', 'ls -l'],
  ['shop -u root -- ls', 'web', 'ls'],
  ['shop -- web', 'web', 'web'],
  ['shop -- web ls', 'web', 'ls'],
  ['shop -- git log -- a', 'web', 'git log -- a'],
  ['shop db ls -l', 'db', 'ls -l'],
  ['shop db -- ls', 'db', 'ls'],
  ['shop db git -- a', 'db', 'git -- a'],
  ['-- shop db ls', 'db', 'ls'],
])('exec %s runs in %s: %s', async (words, service, command) => {
  await exec(words)
  const input = { name: 'shop', service, command: command.split(' ') }
  expect(daemon.requests.at(-1)).toMatchObject(['project.exec', input])
})

it.each(['shop web', 'shop web --'])('exec %s lacks a command', async (words) => {
  const stderr = "mycelium: missing required argument 'command'\n"
  expect(await exec(words)).toMatchObject({ exitCode: 2, stderr })
})
