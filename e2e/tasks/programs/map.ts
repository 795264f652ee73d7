/**
 * usage: map.ts BUNDLE FOLDER, as the first process of a PID namespace
 *
 * Runs `task map` on three workers, of which one loses power. The long form also sends a module and
 * an input of the largest size.
 */
import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { leb128 } from '@mycelium/tasks/core'
import { IS_LONG_FORM, shortOrLong } from '@mycelium/test-support/long-form'
import { command, upperCase } from '../../../packages/processes/test/task/commands.ts'
import { folder, formWorkers, note, signal } from '../workers-kit.ts'

const LARGEST_BYTES = 2 ** 28
const { home, victim, formation } = await formWorkers('--no-vms')
const [module, inputs] = [join(folder, 'upper.wasm'), join(folder, 'inputs')]
writeFileSync(module, await upperCase())
mkdirSync(inputs)
await home.type(['namespace', 'create', 'shop', '--tasks', '8'])

function addInputs(count: number): void {
  for (let index = 0; index < count; index++)
    writeFileSync(join(inputs, `${index}`), `no. ${index}`)
}

/** Maps all inputs into a new directory, and checks the results. */
async function map(name: string, flags: readonly string[], plugAt?: number): Promise<void> {
  const [results, names] = [join(folder, name), readdirSync(inputs)]
  mkdirSync(results)
  const startedAt = performance.now()
  const line = ['task', 'map', module, '--inputs', inputs, '--results', results, ...flags]
  const mapping = home.begin(line)
  if (plugAt !== undefined) {
    const isDue = async () => (readdirSync(results).length < plugAt ? mapping.complaint : undefined)
    await formation.wait(isDue, `${plugAt} results`)
    await victim.pullPlug()
    const count = readdirSync(results).length
    assert(count < names.length, 'all was done before the plug was pulled')
    note(`${victim.name} has lost power after ${count} results`)
  }
  const printed = await mapping.result(signal)
  assert.match(printed, new RegExp(`^1 of ${names.length} inputs done, 0 failed\n`))
  assert.match(printed, new RegExp(`: ${names.length}. Already there: 0. Failed: 0.\n$`))
  assert.deepEqual(readdirSync(results), names)
  for (const one of names) assert.equal(readFileSync(join(results, one), 'utf8'), `NO. ${one}`)
  note(`${name}: ${names.length} results in ${Math.round(performance.now() - startedAt)} ms`)
}

/**
 * Returns a command that a data segment pads to the largest size. It copies its input, and clears
 * the first byte of each 64 KiB, because an equal output would not have to be sent back.
 */
async function largestModule(): Promise<Buffer> {
  const code = await command(`(loop $copy
    (drop (call $get #0 #65536 #65536))
    (i32.store8 #65536 #0)
    (call $put #1 #65536 (i32.load #8))
    (br_if $copy (i32.load #8)))`)
  const size = LARGEST_BYTES - code.length - 11
  const head = [11, ...leb128(size + 6), 1, 1, ...leb128(size)]
  return Buffer.concat([code, Buffer.from(head), Buffer.alloc(size, 'padding')])
}

addInputs(shortOrLong(20, 100))
await map('verified', ['--verify'])

if (IS_LONG_FORM) {
  const [large, input, result] = ['large.wasm', 'large', 'copy'].map((name) => join(folder, name))
  assert(large && input && result)
  const [code, content] = [await largestModule(), Buffer.alloc(LARGEST_BYTES, 'thirteen byte')]
  assert.equal(code.length, LARGEST_BYTES)
  writeFileSync(large, code)
  writeFileSync(input, content)
  const line = ['task', 'run', large, '--input', input, '--timeout', '300', '--result']
  note('a module and an input of 256 MiB are written')
  await home.type([...line, result])
  for (let at = 0; at < content.length; at += 65_536) content[at] = 0
  assert(readFileSync(result).equals(content))
  note('its output of 256 MiB has returned')
  writeFileSync(input, '.', { flag: 'a' })
  await assert.rejects(home.type([...line, `${result}2`]), /at most 268435456 bytes/)
}

addInputs(1_000)
await map('unverified', ['--namespace', 'shop'], 200)
process.exit(0)
