import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { MODULE_BYTES_MAX } from '../../src/constants.ts'
import { inspectProgram, prepareModule } from '../../src/program/prepare-module.ts'
import { sampleModule } from '../../src/program/samples.ts'
import { assemble, noBinaryen } from './kit/modules.ts'

const START = '(func $main (export "_start"))'
const COMMAND = `(memory 1) ${START}`

function refusal(why: RegExp): Error {
  return expect.objectContaining({
    code: 'ERR_PROCESS_MODULE',
    message: expect.stringMatching(why),
  })
}

it.each([
  [/Linux executable/, '\x7fELF\x02\x01'],
  [/preview 2/, '\0asm\x0d\0\x01\0'],
  [/WebAssembly text/, '\n(module)'],
  [/not a WebAssembly module/, '#!/bin/sh'],
  [/not a WebAssembly module/, ''],
  [/truncated/, '\0asm\x01\0\0\0\x01\x09'],
])('refuses another kind of file with %s', (why, text) => {
  expect(() => inspectProgram(Buffer.from(text))).toThrow(refusal(why))
})

describe('with Binaryen', () => {
  beforeEach(({ skip }) => skip(noBinaryen !== undefined, noBinaryen))

  it.each([
    [/imports env\.fork,/, `(import "env" "fork" (func)) ${COMMAND}`],
    [/imports env\.base,/, `(import "env" "base" (global i32)) ${COMMAND}`],
    [/imports env\.table,/, `(import "env" "table" (table 1 funcref)) ${COMMAND}`],
    [/imports env\.memory,/, `(import "env" "memory" (memory 1)) ${START}`],
    [/preview1\.sock_open,/, `(import "wasi_snapshot_preview1" "sock_open" (func)) ${COMMAND}`],
    [/fd_read with another type/, `(import "wasi_snapshot_preview1" "fd_read" (func)) ${COMMAND}`],
    [/reactor/, '(memory 1) (func (export "_initialize"))'],
    [/parameters or results/, '(memory 1) (func (export "_start") (param i32))'],
    [/no memory/, START],
    [/starts with 268500992 bytes/, `(memory 4097) ${START}`],
    [/500001 elements/, `(table 500001 funcref) ${COMMAND}`],
    [/tail calls/, `${COMMAND} (func (return_call $main))`],
    [/exceptions/, `${COMMAND} (tag $oops)`],
    [
      /changes a table/,
      `${COMMAND} (table $t 1 funcref) (func (drop (table.grow $t (ref.null func) #1)))`,
    ],
    [/reference in a mutable global/, `${COMMAND} (global (mut funcref) (ref.null func))`],
    [/10000 mutable globals/, COMMAND + '(global (mut i32) #0)'.repeat(10_001)],
  ])('refuses a module with %s', async (why, fields) => {
    const bytes = await assemble(fields, ['--enable-tail-call', '--enable-exception-handling'])
    expect(() => inspectProgram(bytes)).toThrow(refusal(why))
  })

  it('refuses a shared memory, and a file beyond the size limit', async () => {
    const shared = Buffer.from(await assemble(`(memory 7 9) ${START}`))
    shared[shared.indexOf(Buffer.of(1, 7, 9))] = 3
    expect(() => inspectProgram(shared)).toThrow(refusal(/threads/))
    const large = Buffer.concat([await assemble(COMMAND)], MODULE_BYTES_MAX + 1)
    expect(() => inspectProgram(large)).toThrow(refusal(/67108865 bytes/))
  })

  it('describes a module alike after its preparation, which it does not repeat', async () => {
    expect(inspectProgram(await sampleModule('cat'))).toEqual({
      initialMemoryBytes: 65_536,
      acceptsConnections: false,
    })
    const counter = await sampleModule('counter')
    const prepared = await prepareModule(counter)
    expect(inspectProgram(prepared)).toEqual({
      ...inspectProgram(counter),
      acceptsConnections: true,
    })
    expect(await prepareModule(prepared)).toBe(prepared)
  })

  it('passes on what the engine and the tool reject', async () => {
    const invalid = Buffer.from(await assemble(`${COMMAND} (func (result i32) #7)`))
    invalid[invalid.lastIndexOf(0x41)] = 0x42 // The constant becomes an i64.
    await expect(prepareModule(invalid)).rejects.toEqual(refusal(/is invalid/))
    await expect(assemble('(func (nonsense))')).rejects.toEqual(refusal(/wasm-opt cannot prepare/))
  })

  it('rejects with the reason of an abort', async () => {
    const controller = new AbortController()
    const preparing = prepareModule(await assemble(COMMAND), controller)
    controller.abort(new Error('enough'))
    await expect(preparing).rejects.toBe(controller.signal.reason)
  })

  it('says how to install the tool', async () => {
    const bytes = await assemble(COMMAND)
    vi.stubEnv('PATH', import.meta.dirname)
    onTestFinished(() => void vi.unstubAllEnvs())
    await expect(prepareModule(bytes)).rejects.toMatchObject({
      code: 'ERR_PROCESS_TOOL',
      message: expect.stringContaining('apt-get install binaryen'),
    })
  })
})
