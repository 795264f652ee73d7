/** Cuts one machine's power while the witness needs 8 s to wake up. The other runs the guests. */
import assert from 'node:assert/strict'
import { setTimeout } from 'node:timers/promises'
import { chooseVictim } from '@mycelium/drills/testing'
import type { SleepPlan } from '../plan.ts'
import { Rig } from '../rig.ts'

const WAKING_MS = 8_000

await Rig.run(async (rig, { role, modes }: SleepPlan) => {
  const { victim, other } = await chooseVictim(rig.lan.formation, role)
  const guests = modes.map((mode) => ({ name: mode, mode, host: other }))
  await rig.start('VM', guests)
  assert((await chooseVictim(rig.lan.formation, role)).victim === victim, 'the leader has changed')
  return await rig.observe(async () => {
    const wake = await rig.machines.inject(rig.lan, other, 'hung-witness')
    await victim.pullPlug()
    await Promise.all([setTimeout(WAKING_MS).then(wake), rig.endure(guests, other)])
    return () => victim.restorePower()
  })
})
