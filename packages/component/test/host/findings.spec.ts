import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import { defineComponent, defineFindings, type Finding } from '../../src/index.ts'
import { createTestNetwork } from '../../src/testing.ts'

const FINDINGS = defineFindings({
  'no-power': { scope: 'machine', severity: 'critical', message: 'it is dark', fix: 'pay' },
  'lamp-off': {
    ...{ scope: 'network', severity: 'warning', subject: 'lamp' },
    ...{ delayMs: 10_000, dependsOn: ['no-power'] },
    message: 'the lamp {lamp} is off: {why}',
    fix: 'switch {lamp} on',
  },
  dusty: { code: 'lamp-dirty', scope: 'machine', severity: 'advice', message: 'dust', fix: 'wipe' },
})
const off = (lamp: string, why = 'unknown'): Finding => FINDINGS['lamp-off']({ lamp, why })

async function createNode() {
  const clock = createVirtualClock()
  const reported: Finding[] = []
  const running = { handlers: {}, findings: () => reported }
  const lamps = defineComponent({
    name: 'lamps',
    starts: 'always',
    load: async () => () => running,
  })
  const network = await createTestNetwork({ clock }, { components: [lamps] })
  onTestFinished(() => network[Symbol.asyncDispose]())
  const [node] = network.nodes
  const report = async (forMs: number, ...findings: Finding[]) => {
    reported.splice(0, Infinity, ...findings)
    await clock.advance(forMs)
    return node!.problems()
  }
  return { report }
}

it('fills the texts, and takes the remedy of a cause that has one', () => {
  expect(off('{why}')).toMatchObject({
    ...{ name: 'lamp-off', subject: '{why}' },
    ...{ message: 'the lamp {why} is off: unknown', fix: 'switch {why} on' },
  })
  expect(off('a', 'it is broken. To do: buy one')).toMatchObject({
    message: 'the lamp a is off: it is broken',
    fix: 'buy one',
  })
})

it('shows the severity and the code of each kind', async () => {
  const { report } = await createNode()
  expect(await report(0, FINDINGS.dusty(), FINDINGS['no-power']())).toEqual([
    { name: 'no-power', message: 'it is dark', fix: 'pay', isCritical: true },
    { name: 'lamp-dirty', message: 'dust', fix: 'wipe', isAdvice: true },
  ])
})

it('delays each subject by itself, and anew after a break', async () => {
  const { report } = await createNode()
  expect(await report(9_000, off('a'))).toEqual([])
  expect(await report(3_000, off('a', 'another cause'), off('b'))).toMatchObject([{ subject: 'a' }])
  await report(2_000)
  expect(await report(9_000, off('a'))).toEqual([])
})

it('hides an effect while its cause shows', async () => {
  const { report } = await createNode()
  expect(await report(12_000, off('a'), FINDINGS['no-power']())).toMatchObject([
    { name: 'no-power' },
  ])
  expect(await report(0, off('a'))).toMatchObject([{ name: 'lamp-off' }])
})
