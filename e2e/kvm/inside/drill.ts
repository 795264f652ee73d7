/** The part `drill`: the memory drill passes, though KVM rewrites its wall clock on loading. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import type { DemoReport } from '../../../components/drills/src/demo/report.ts'
import type { System } from '../systems.ts'
import { check } from './check.ts'
import { BIN } from './daemon.ts'

const SMALL = ['--memory', '80', '--working-set', '4', '--load', '100', '--seconds', '1']

export async function tryDrill({ rootTiers: [tier] }: System): Promise<void> {
  await check('drill memory passes with two vCPUs, and no page differs after loading', () => {
    const args = [BIN, 'drill', 'memory', ...SMALL, '--cpus', '2', '--kills', '1', '-o', 'json']
    const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' })
    assert.notEqual(stdout, '', stderr)
    const { ok, accel, tracker } = JSON.parse(stdout) as DemoReport
    assert.deepEqual({ ok, accel, tracker }, { ok: true, accel: 'kvm', tracker: tier }, stderr)
  })
}
