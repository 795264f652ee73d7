import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { readArmProcessor, registersIn } from '../../src/probe/probe-arm.ts'
import type { QmpClient } from '../../src/qemu/qmp-client.ts'

const [A55, A76] = ['0x00000000412fd050', '0x00000000414fd0b0']

test("a host reports the types of all online cores, and its KVM's GIC versions", async () => {
  const directory = await mkdtemp(join(tmpdir(), 'mycelium-test-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  for (const [index, midr] of [A76, A55, A55, undefined].entries()) {
    const registers = join(directory, `cpu${index}/regs/identification`)
    await mkdir(registers, { recursive: true })
    if (midr) await writeFile(join(registers, 'midr_el1'), `${midr}\n`)
  }
  const gics = [
    { version: 3, kernel: true, emulated: true },
    { version: 2, kernel: false, emulated: true },
  ]
  const qmp = { execute: () => Promise.resolve(gics) } as unknown as QmpClient
  expect(await readArmProcessor(qmp, directory)).toEqual({
    maker: A76,
    features: [],
    arm: { gicVersions: [3], coreKinds: [A55, A76] },
  })
})

/** Builds a device state with `count` registers, preceded by an unrelated count. */
function stateWith(count: number, { step = 1n, value = 0 } = {}): Buffer {
  const list = Buffer.alloc(4 + 16 * count, value)
  list.writeUInt32BE(count)
  for (let index = 0; index < count; index++) {
    list.writeBigUInt64BE(0x6030_0000_0013_c000n + BigInt(index) * step, 4 + 8 * index)
  }
  return Buffer.concat([Buffer.from('00000040600000', 'hex'), list])
}

test("the registers' summary depends on their ids, and not on their values", () => {
  const { registers } = registersIn(stateWith(250))
  expect(registers?.count).toBe(250)
  expect(registersIn(stateWith(250, { value: 7 }))).toEqual({ registers })
  expect(registersIn(stateWith(250, { step: 2n })).registers?.digest).not.toBe(registers?.digest)
})

test('a truncated, unsorted or too short list is not mistaken for the registers', () => {
  const states = [stateWith(250).subarray(0, 1_000), stateWith(250, { step: -1n }), stateWith(31)]
  for (const state of states) expect(registersIn(state)).toEqual({})
})
