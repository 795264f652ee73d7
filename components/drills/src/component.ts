import { type Component, defineComponent } from '@mycelium/component'
import { addDemo } from './cli/demo.ts'
import { addDoctor } from './cli/doctor.ts'
import { addDrill } from './cli/drill.ts'
import { addInternal } from './cli/internal.ts'

/** The `demo`, `drill` and `doctor` commands. No part of this component runs in a daemon. */
export const drillsComponent: Component = defineComponent({
  name: 'drills',
  cli: (program, act) => {
    for (const add of [addDoctor, addDemo, addDrill, addInternal]) add(program, act)
  },
  support: {
    'doctor.json': async (init) => {
      const { doctor } = await import('./doctor.ts')
      return await doctor({ ...init, mayDownload: async () => false })
    },
  },
})
