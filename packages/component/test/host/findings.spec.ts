import { advise, type Advised } from '@mycelium/interface/errors'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import { SHARED_FINDINGS } from '../../src/core.ts'
import { type Check, defineComponent, defineFindings, type Finding } from '../../src/index.ts'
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
const off = (lamp: string, why: string | Advised = 'unknown'): Finding =>
  FINDINGS['lamp-off']({ lamp, why })

async function createNode() {
  const clock = createVirtualClock()
  const reported: Finding[] = []
  const checks: Check[] = []
  const running = { handlers: {}, findings: () => reported, checks: () => checks }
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
  return { report, checks }
}

it('fills the texts, and takes the remedy of a cause that has one', () => {
  expect(off('{why}')).toMatchObject({
    ...{ name: 'lamp-off', subject: '{why}' },
    ...{ message: 'the lamp {why} is off: unknown', fix: 'switch {why} on' },
  })
  expect(off('a', advise('it is broken', 'buy one'))).toMatchObject({
    message: 'the lamp a is off: it is broken',
    fix: 'buy one',
  })
})

it('never takes a remedy from a sentence, such as that of an earlier release', () => {
  const old = 'it is broken. To do: buy one'
  expect(off('a', old)).toMatchObject({ message: `the lamp a is off: ${old}`, fix: 'switch a on' })
  expect(off('a', advise(old, 'mend it'))).toMatchObject({
    message: `the lamp a is off: ${old}`,
    fix: 'mend it',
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

it('joins a long text, and takes a remedy from no other value than the cause', () => {
  const { long } = defineFindings({
    long: { scope: 'network', severity: 'advice', message: ['{one} and', '{other}'], fix: 'wait' },
  })
  expect(long({ one: 'a. To do: b', other: 1 })).toMatchObject({
    message: 'a. To do: b and 1',
    fix: 'wait',
  })
})

it('a check is a fault once it has failed for 10 s, unless another fault explains it', async () => {
  const { report, checks } = await createNode()
  const check = (forMs: number, ok: boolean, ...findings: Finding[]) => {
    checks[0] = { name: 'etcd', ok, ...advise('the port is taken', 'free it') }
    return report(forMs, ...findings)
  }
  for (const ok of [false, true, false]) expect(await check(9_000, ok)).toEqual([])
  expect(await check(3_000, false)).toEqual([
    { name: 'check-failed', subject: 'etcd', message: 'etcd: the port is taken', fix: 'free it' },
  ])
  expect(await check(0, false, FINDINGS['no-power']())).toMatchObject([{ name: 'no-power' }])
})

it('shows only the first fault of the data disk', async () => {
  const { report } = await createNode()
  const all = [SHARED_FINDINGS['data-disk-hung'](), SHARED_FINDINGS['data-disk-full']()]
  expect(await report(0, ...all)).toMatchObject([{ name: 'data-disk-hung' }])
})
