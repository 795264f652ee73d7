/** Makes one of two machines sick. Each runs some guests, and is the standby of the others. */
import assert from 'node:assert/strict'
import { chooseVictim } from '@mycelium/drills/testing'
import { note } from '../../support/steps.ts'
import type { SickPlan } from '../plan.ts'
import { Rig } from '../rig.ts'

await Rig.run(async (rig, { fault, role, modes, waiting }: SickPlan) => {
  const { victim, other } = await chooseVictim(rig.lan.formation, role)
  note(`${victim.name} is the ${role}, and will be sick`)
  const guests = modes.flatMap((mode) => [
    { name: `${mode}-on-sick`, mode, host: victim },
    { name: `${mode}-on-healthy`, mode, host: other },
  ])
  await rig.start('VM', guests)
  assert((await chooseVictim(rig.lan.formation, role)).victim === victim, 'the leader has changed')
  return await rig.observe(async () => {
    const cure = await rig.machines.inject(rig.lan, victim, fault)
    const served = guests.filter(({ mode, host }) => host === other || !waiting.includes(mode))
    await rig.endure(served, other)
    return cure
  })
})
