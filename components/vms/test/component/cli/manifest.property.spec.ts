import { UsageError } from '@mycelium/component'
import { parseYaml, renderYaml } from '@mycelium/component/yaml'
import { expect, it } from 'vitest'
import { planDeployment } from '../../../src/component/cli/manifest.ts'
import { VM_COMMANDS } from '../../../src/component/commands.ts'
import * as fc from 'fast-check'

const quantity = fc
  .tuple(fc.double({ min: 0, max: 2_000, noNaN: true }), fc.constantFrom('', 'k', 'M', 'Mi', 'Gi'))
  .map(([count, unit]) => `${count.toFixed(3)}${unit}`)
const anything = fc.oneof(
  fc.anything({ maxDepth: 2, withNullPrototype: true }),
  quantity,
  fc.constantFrom(0, 0.5, 1, 'linear', 'custom', true),
)
const mapping = (...keys: string[]): fc.Arbitrary<object> =>
  fc.record(Object.fromEntries(keys.map((key) => [key, anything])), { requiredKeys: [] })

const manifest = fc.record(
  {
    apiVersion: fc.constant('mycelium.network/v1'),
    kind: fc.constant('EndophyteVM'),
    metadata: fc.oneof(fc.constant({ name: 'db' }), mapping('name', 'labels')),
    spec: fc.oneof(
      anything,
      fc.record({
        vmSpec: mapping('cpuCores', 'memorySize', 'diskSize'),
        distributedRAM: mapping(
          'bufferSize',
          'throttleThreshold',
          'throttlingCurve',
          'emergencyPauseEnabled',
        ),
        backupStrategy: mapping('nodeCount'),
      }),
    ),
    more: anything,
  },
  { requiredKeys: ['apiVersion', 'kind'] },
)

it('any manifest yields either a valid VM request or a one-line error', async () => {
  await fc.assert(
    fc.property(manifest, (given) => {
      let lines: readonly string[]
      try {
        const { vm, warnings } = planDeployment(given, { image: 'redis' })
        expect(VM_COMMANDS['vm.create'].input.parse(vm)).toEqual(vm)
        lines = warnings
      } catch (error) {
        if (!(error instanceof UsageError)) throw error
        lines = [error.message]
      }
      for (const line of lines) expect(line).toMatch(/^.+: .+$/)
    }),
  )
})

it('any file content either parses or yields a one-line error', async () => {
  const text = fc.oneof(
    fc.string(),
    fc.json().map((json) => renderYaml(JSON.parse(json))),
  )
  await fc.assert(
    fc.property(text, (given) => {
      try {
        parseYaml('vm.yaml', given)
      } catch (error) {
        expect(error).toBeInstanceOf(UsageError)
        expect((error as Error).message).toMatch(/^vm\.yaml: .+$/)
      }
    }),
  )
})
