import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { measureConditions } from '../src/conditions.ts'

it('measures this machine, and counts only its own discharging battery', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'mycelium-test-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const powerFolder = join(folder, 'power')
  const isOnBatteryWith = async (supply: string, files: Record<string, string>) => {
    mkdirSync(join(powerFolder, supply), { recursive: true })
    for (const [name, text] of Object.entries(files)) {
      writeFileSync(join(powerFolder, supply, name), `${text}\n`)
    }
    return (await measureConditions({ folder, powerFolder })).isOnBattery
  }
  const { memoryBytes, freeDiskBytes, cores, uptimeMs, ...rest } = await measureConditions({
    folder,
    powerFolder,
  })
  expect(Math.min(memoryBytes, freeDiskBytes, cores, uptimeMs)).toBeGreaterThan(0)
  expect(rest.isOnBattery).toBe(false)
  expect(await isOnBatteryWith('mouse', { status: 'Discharging', scope: 'Device' })).toBe(false)
  expect(await isOnBatteryWith('BAT0', { status: 'Charging' })).toBe(false)
  expect(await isOnBatteryWith('BAT0', { status: 'Discharging' })).toBe(true)
})
