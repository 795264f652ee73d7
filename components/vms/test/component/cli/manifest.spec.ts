import { readFileSync } from 'node:fs'
import { parseYaml } from '@mycelium/component/yaml'
import { describe, expect, it } from 'vitest'
import { type Deployment, planDeployment } from '../../../src/component/cli/manifest.ts'

/** Reads one of the design's example manifests, which are kept verbatim. */
function example(name: string): unknown {
  const file = new URL(`../../vectors/${name}.yaml`, import.meta.url)
  return parseYaml(name, readFileSync(file, 'utf8'))
}

function plan(text: string): Deployment {
  return planDeployment(parseYaml('vm.yaml', text))
}

/** Returns the manifest path that each warning refers to. */
function pathsIn({ warnings }: Deployment): string[] {
  return warnings.map((line) => line.replace(/: .*/, ''))
}

const LEAST = `
apiVersion: mycelium.network/v1
kind: EndophyteVM
metadata: {name: db}
spec:
  vmSpec: {osConfig: {type: redis}}
`

describe('an example manifest from the design', () => {
  it('legacy application: yields the VM settings, and warns of unsupported fields', () => {
    const deployment = planDeployment(example('legacy-app-vm'))
    expect(deployment.vm).toMatchObject({
      name: 'legacy-app-vm',
      image: 'ubuntu-20-04',
      memoryMebibytes: 8_192,
      backups: 2,
      cpus: 4,
      diskMebibytes: 102_400,
      tuning: { selection: 'latency-optimized', linkCount: 3 },
      pacing: {
        bufferBytes: 2 ** 30,
        throttle: { threshold: 0.7, curve: { type: 'exponential' } },
        emergencyPause: true,
      },
    })
    expect(pathsIn(deployment)).toEqual(['spec.vmSpec.osConfig.customization'])
  })

  it('game server: what cannot be replicated yields a warning', () => {
    const deployment = planDeployment(example('game-server-vm'))
    expect(deployment.vm).toMatchObject({
      name: 'game-server-vm',
      image: 'custom-gaming-os',
      memoryMebibytes: 16_384,
      backups: 1,
      pacing: {
        bufferBytes: 2 ** 29,
        throttle: { threshold: 0.6, curve: { type: 'linear' } },
        emergencyPause: false,
      },
    })
    expect(deployment.vm.tuning).toEqual({
      cpuPinning: true,
      linkCount: 5,
      linkStrategy: 'latency',
    })
    expect(pathsIn(deployment)).toEqual([
      'spec.performanceConfig.hugePages',
      'spec.performanceConfig.sriovNetworking',
    ])
  })

  it('v1 Endophyte: a warning explains how it is interpreted', () => {
    const deployment = planDeployment(example('windows-desktop'))
    expect(deployment.vm).toMatchObject({
      name: 'windows-desktop',
      image: 'windows-11',
      tpm: true,
      secureBoot: true,
      memoryMebibytes: 256,
      backups: 2, // The active host is not counted.
    })
    expect(deployment.warnings[0]).toMatch(/^v1 Endophyte is an early form of .* EndophyteVM/)
    expect(deployment.warnings).toHaveLength(1)
    expect(deployment.vm.tuning).toEqual({ isDedicated: true })
  })

  it('accepts overrides of its image and memory', () => {
    const overrides = { image: 'redis', memoryMebibytes: 256 }
    for (const name of ['legacy-app-vm', 'game-server-vm', 'windows-desktop']) {
      expect(planDeployment(example(name), overrides).vm).toMatchObject(overrides)
    }
  })
})

describe('a manifest', () => {
  it('needs only a VM name and an image', () => {
    const vm = { name: 'db', image: 'redis', memoryMebibytes: 256, backups: 1 }
    expect(plan(LEAST)).toMatchObject({ vm, warnings: [] })
  })

  it.for([
    ['corp/Win11:pro', true],
    ['windows_11_pro', true],
    ['windows-10', undefined],
    ['darwin11', undefined],
    ['windows-110', undefined],
  ] as const)('gets a TPM and Secure Boot only for Windows 11: %s', ([name, isSo]) => {
    const { vm } = plan(LEAST.replace('redis', JSON.stringify(name)))
    expect([vm.tpm, vm.secureBoot]).toEqual([isSo, isSo])
  })

  it('may have unknown fields: each yields a warning with its path', () => {
    const more = ['  frog: {a: 1, b: [2]}', '  distributedRAM: {"line\\nbreak": 1}', 'status: {}']
    expect(plan(LEAST + more.join('\n')).warnings).toEqual([
      'spec.frog: is not known, and ignored',
      'spec.distributedRAM."line\\nbreak": is not known, and ignored',
      'status: is not known, and ignored',
    ])
  })

  it('gets warnings for an oversized replication buffer and an unsupported curve', () => {
    const text = `${LEAST}  distributedRAM: {bufferSize: 2Gi, throttlingCurve: custom}`
    expect(plan(text)).toMatchObject({
      vm: { pacing: { bufferBytes: 2 ** 30 } },
      warnings: [
        'spec.distributedRAM.bufferSize: 2Gi cannot be met here: the buffer holds at most 1Gi',
        expect.stringMatching(/^spec.distributedRAM.throttlingCurve: custom cannot be met here/),
      ],
    })
  })

  it.each([
    ['64Mi', 64],
    ['1.5Gi', 1_536],
    ['1G', 954],
    ['268435456', 256],
    ['1Ti', 2 ** 20],
  ])('memory of %s: %i MiB', (size, mebibytes) => {
    const text = LEAST.replace('vmSpec: {', `vmSpec: {memorySize: ${size}, `)
    expect(plan(text).vm.memoryMebibytes).toBe(mebibytes)
  })

  it.each<[string, string | RegExp, string, string | RegExp]>([
    ['nothing', /[^]*/, '', 'the manifest: must be a mapping of keys to values'],
    ['a list', /[^]*/, '[1]', 'the manifest: must be a mapping of keys to values'],
    ['another kind', 'EndophyteVM', 'Pod', /^apiVersion, kind: must be .* got \S+ Pod$/],
    ['another version', '/v1', '/v2', /^apiVersion, kind: must be .* got mycelium.network\/v2 /],
    ['no name', 'name: db', '', 'metadata.name: is missing'],
    ['no good name', 'db', 'My DB', /^metadata.name: must be 1 to 32 .*, got "My DB"$/],
    ['no image', 'type: redis', '', /^spec.vmSpec.osConfig.type: is missing: .* --image$/],
    ['no name of an image', 'redis', '"#"', /^spec.vmSpec.osConfig.type: "#" names no image/],
    ['a text for a mapping', '{osConfig: {type: redis}}', 'x', /^spec.vmSpec: must be a mapping/],
    ['no number', 'vmSpec: {', 'vmSpec: {cpuCores: all, ', /^spec.vmSpec.cpuCores: must be a wh/],
    ['too little memory', 'vmSpec: {', 'vmSpec: {memorySize: 63Mi, ', /memorySize: .* got 63Mi$/],
    ['no memory', 'vmSpec: {', 'vmSpec: {memorySize: 8GB, ', /: must be 64Mi to 1Ti, as 8Gi, got/],
    ['a list for memory', 'vmSpec: {', 'vmSpec: {memorySize: [8Gi], ', /as 8Gi, got \["8Gi"\]$/],
    ['an alias', 'redis', '&a redis}, diskSize: *a, x: {', 'vm.yaml: Alias resolution is disabled'],
  ])('with %s is refused, and the error says where', (_, from, to, message) => {
    const refusal = expect.objectContaining({
      code: 'ERR_NODE_USAGE',
      message: expect.stringMatching(
        typeof message === 'string' ? new RegExp(`^${message}$`) : message,
      ) as string,
    }) as Error
    expect(() => plan(LEAST.replace(from, to))).toThrow(refusal)
  })
})

it('disk size and encryption are applied with survive: disk', () => {
  const disk = LEAST.replace('vmSpec: {', 'vmSpec: {diskSize: 2Gi, diskEncryption: yes, ')
  expect(plan(`${disk}  survive: disk`)).toMatchObject({
    vm: { survive: 'disk', diskMebibytes: 2_048, encrypt: true },
    warnings: [],
  })
  expect(() => plan(disk)).toThrow('spec.vmSpec.diskEncryption: needs spec.survive: disk')
  expect(() => plan(`${disk.replace('2Gi', '5Ti')}  survive: disk`)).toThrow('at most 4Ti')
})

it('chooses devices and user data, which no error quotes', () => {
  const withData = (data: string): string =>
    LEAST.replace('redis}', `os, cloudInit: ${data}}, diskBus: sata, networkModel: e1000`)
  const vm = { diskBus: 'sata', networkModel: 'e1000', cloudInit: '#cloud-config\n' }
  expect(plan(withData('"#cloud-config\\n"'))).toMatchObject({ vm, warnings: [] })
  for (const data of ['hunter2', '{password: hunter2}'])
    expect(() => plan(withData(data))).toThrow(/^spec.vmSpec.osConfig(?!.*hunter2)/)
})

it('a manifest gives the target delay as --max-delay takes it', () => {
  const target = (time: string) => plan(`${LEAST}  distributedRAM: {maxDelay: ${time}}`).vm
  const times = ['50ms', '1.5s', '1m', 'auto']
  expect(times.map((time) => target(time).maxDelayMs)).toEqual([50, 1_500, 60_000, undefined])
  for (const time of ['49ms', '61s', '500', '0s', 'soon'])
    expect(() => target(time)).toThrow('spec.distributedRAM.maxDelay: must be 50ms to 60s')
})
