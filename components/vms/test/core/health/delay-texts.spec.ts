import { expect, it } from 'vitest'
import { delayTroubleOf } from '../../../src/core/health/delay-texts.ts'

const figures = { delayMs: 420, maxDelayMs: 250, slowdown: 0, cause: 'cpu' } as const
const delay = { ...figures, lasting: { ...figures, kind: 'delayed' } } as const

it('says where to deploy a slow project again, and leaves that choice to its owner', () => {
  expect(delayTroubleOf({ name: 'shop', delay, isProject: true })?.fix).toMatch(
    /--max-delay 500ms\. If .* Compose file's directory: mycelium deploy --survive disk$/,
  )
  expect(delayTroubleOf({ name: 'shop', delay })?.fix).toMatch(/--max-delay 500ms$/)
})
