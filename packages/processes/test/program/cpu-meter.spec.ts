import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { CpuMeter } from '../../src/program/cpu-meter.ts'

it("counts the CPU time of one step, without the host's work and an allowance to compile", () => {
  const folder = mkdtempSync(join(tmpdir(), 'cpu-meter-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const path = join(folder, 'stat')
  const meter = new CpuMeter({ computeMsMax: 1000, moduleBytes: 2 ** 20 })
  const sample = (step: number, ms: number): boolean => {
    writeFileSync(path, `1 (a) b) R 0 0 0 0 0 0 0 0 0 0 ${ms / 10} 5 0`)
    return meter.isExceeded(path, Int32Array.of(step))
  }
  expect(meter.isExceeded(path, Int32Array.of(1))).toBe(false)
  expect([sample(0, 0), sample(0, 5000), sample(3, 5000), sample(3, 6200)]).not.toContain(true)
  expect([sample(5, 7000), sample(5, 8210), sample(5, 8220)]).toEqual([false, false, true])
  expect([sample(6, 9000), sample(6, 70_000)]).toEqual([false, true])
})
