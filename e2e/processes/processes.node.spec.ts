/** The process commands, against one full node and three light nodes. */
import { execFile } from 'node:child_process'
import { closeSync, openSync, readdirSync, readFileSync, readSync, writeSync } from 'node:fs'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { sampleModule } from '@mycelium/processes'
import type { ProcessView } from '@mycelium/processes/component'
import { missingTools } from '@mycelium/test-support/system'
import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'
import { Machine, PATIENCE, TEST_MS_MAX } from '../../packages/node/test/volumes-kit.ts'

vi.setConfig({ testTimeout: TEST_MS_MAX, hookTimeout: TEST_MS_MAX })
const lacks = missingTools(['wasm-opt'], 'binaryen')
const place = new Place()
const [a, b, c, d] = [...'abcd'].map((name) => new Machine(place, name)) as [
  Machine,
  Machine,
  Machine,
  Machine,
]

/** Splits a command line. `@` stands for the directory of the test. */
const argsOf = (words: string, on = a) => [
  ...on.at,
  ...words.split(' ').map((word) => word.replace('@', `${place.folder}/`)),
]
const type = (words: string, on = a) => must(...argsOf(words, on))
const refusal = async (words: string, on = a) => {
  const { exitCode, stderr } = await mycelium(...argsOf(words, on))
  return `${exitCode} ${stderr}`
}
const shows = (words: string, pattern: RegExp) =>
  vi.waitFor(async () => expect(await type(words)).toMatch(pattern), PATIENCE)
const count = (address: string) =>
  text(connect(Number(address.split(':')[1]), '127.0.0.1').end('\n'))

async function withInput(words: string, input = '') {
  const running = promisify(execFile)(process.execPath, [BUNDLE, ...argsOf(words)])
  running.child.stdin!.end(input)
  return (await running).stdout
}

/** Flips a bit in the memory of one counter, whose text `count ` is at the address 16. */
function flipBit() {
  const memory = openSync('/proc/self/mem', 'r+')
  // V8 reserves gigabytes of guard pages after the memory of a module.
  const maps = readFileSync('/proc/self/maps', 'utf8')
  const starts = [...maps.matchAll(/^(\w+)-\w+ rw-p.*\n(\w+)-(\w+) ---p/gm)]
    .filter(([, , from, to]) => parseInt(to!, 16) - parseInt(from!, 16) > 2 ** 31)
    .map(([, from]) => parseInt(from!, 16) + 16)
  const found = Buffer.alloc(6)
  const at = starts.find((start) => readSync(memory, found, 0, 6, start) && `${found}` === 'count ')
  writeSync(memory, Buffer.from('b'), 0, 1, at!)
  closeSync(memory)
}

beforeEach(({ skip }) => skip(lacks !== undefined, lacks))
beforeAll(async () => {
  if (lacks) return
  for (const name of ['cat', 'counter'] as const)
    place.put(`${name}.wasm`, await sampleModule(name))
  await a.found()
  expect(await refusal('process run @cat.wasm')).toMatch(/^3 .*this network has 1/)
  for (const one of [b, c, d]) await one.join(a, '--type', 'light')
})
afterAll(() => place[Symbol.asyncDispose]())

it.each([
  ['run @token', /^2 .*cannot run as a process/],
  ['run @cat.wasm --name A_', /^2 .*--name must be/],
  ['run @cat.wasm --listen unix:/x', /^2 .*PORT or HOST:PORT/],
  ['run @cat.wasm --env NO_SUCH_VARIABLE', /^2 .*no such variable/],
  ['run @cat.wasm --copy /dev/null', /^2 .*neither a file nor a directory/],
  ['run @cat.wasm --pipe-to nobody', /^2 .*no process nobody/],
  ['kill nobody', /^2 .*no process nobody/],
])('refuses process %s', async (words, message) => {
  expect(await refusal(`process ${words}`)).toMatch(message)
})

it('serves at its address and at endpoints, and names and replaces a flipped bit', async () => {
  const view: ProcessView = JSON.parse(
    await type('process run @counter.wasm --listen 0 --on b,c --on d -o json'),
  )
  const { address } = view.listen!
  expect(await count(address)).toBe('count 1\n')
  const endpoint = JSON.parse(await type('endpoint open counter --listen 127.0.0.1:0 -o json', b))
  expect(await count(endpoint.address)).toBe('count 2\n')
  expect(await refusal(`process run @cat.wasm --listen ${address}`)).toMatch(/^4 .*in use/)
  expect(await refusal('process kill counter', b)).toMatch(/^3 .*only full nodes/)

  flipBit()
  const client = connect(Number(address.split(':')[1]), '127.0.0.1')
  client.write('\n')
  await shows('process', /the output of [bcd] was outvoted/)
  expect(await text(client.end())).toBe('count 3\n')
  await shows('events', /counter on ([bcd]) was outvoted[^]*moved from \1 to a/)
  await shows('status', /[bcd] has miscomputed the process counter/)
  expect(await refusal('drain a')).toContain('the process counter is not reached at')
  await type('node demote b')
  await shows('process', /counter +running +([acd]( \(leader\))?,? ){3} /)
  await shows('capacity', /the process counter has only two replicas/)
  await type('node promote b')
  // Until a has the new offer of b, the next process could get the node that was outvoted.
  await vi.waitFor(
    async () => expect(await type('capacity')).not.toContain('the process counter'),
    PATIENCE,
  )
  await type('process kill counter')
  await expect(count(address)).rejects.toThrow('ECONNREFUSED')
})

it('attaches, pipes, moves, and deletes the files of a node that was off at the kill', async () => {
  place.put('site/deep/large', Buffer.alloc(3 * 2 ** 20, 1))
  expect(await refusal('process run @cat.wasm --copy @site --memory 2m')).toMatch(
    /starts with 4 MiB/,
  )
  expect(await type('process run @cat.wasm --name writer --copy @site:/ --env PATH')).toMatch(
    /^writer runs on ., . and \w\./,
  )
  await must('process', 'prepare', place.path('cat.wasm'), place.path('Reader.WASM'))
  // A replica on the node that was outvoted above would be replaced at once.
  const [name, trusted] = (await type('status')).includes('b has miscomputed') ? ['c', c] : ['b', b]
  await type(`process run @Reader.WASM --on a,${name}`)
  expect(await withInput('process attach writer', 'one\n')).toBe('one\n')
  await type('process change writer --cpu-seconds 60')
  await type('process pipe writer reader --close')
  await shows('process', /reader +running[^]*writer +running .* 4\/256 MiB +- +reader/)
  expect(await withInput('process attach writer --close', 'two\n')).toBe('')
  expect(await withInput('process logs reader --follow')).toBe('two\n')
  await shows('process', /reader: it has exited with 0/)
  expect(await type('process move reader --from a')).toContain('exited')
  await trusted.stop()
  for (const process of ['reader', 'writer']) await type(`process kill ${process}`)
  await trusted.start()
  await vi.waitFor(
    () => expect(readdirSync(place.path(`${name}/components/processes`))).toEqual([]),
    PATIENCE,
  )
})
