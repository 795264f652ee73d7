/** Stands in for the components below `backups`: volumes, VMs, projects and the node's commands. */
import { randomUUID } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Component, defineComponent, type NodeContext, UsageError } from '@mycelium/component'
import type { ServiceReport } from '@mycelium/component/core'
import { PROJECTS_SERVICE } from '@mycelium/compose/component'
import type { Clock } from '@mycelium/interface'
import { VOLUMES_SERVICE, type VolumesOfNode } from '@mycelium/storage/component'
import { type DiskContent, VMS_SERVICE, type VmTemplate, vmTemplate } from '@mycelium/vms'
import * as z from 'zod'
import { newFolder } from '../folders.ts'
import { Disks } from './disks.ts'

export const KERNEL = 'a kernel'

type Input = Readonly<Record<string, unknown>>

export class Workload {
  readonly disks: Disks
  readonly volumes = new Map<string, object>()
  readonly guests = new Map<string, { readonly isProject: boolean; readonly vm: VmTemplate }>()
  /** The published ports, by guest. */
  readonly ports = new Map<unknown, unknown>()
  /** The decided policies. */
  policies: Record<string, string> = {}
  readonly revoked: unknown[] = []
  /** The content of each kernel that was restored. */
  readonly kernels: string[] = []
  /** The condition of the one service of each project. */
  condition = 'healthy'
  /** True while the projects do not answer at their ports yet. */
  isStarting = false
  /** The projects whose last deploy was not finished. They never leave the state `starting`. */
  readonly unfinished = new Set<string>()
  /** Is awaited while a test waits for the services of its copy. */
  beforeSettle: () => unknown = () => {}
  /** Why nothing can be erased, if that is so. */
  eraseRefusal: Error | undefined
  /** The version to which `--keep-data` would return a project. */
  revertsTo = 'older'
  readConsole: () => string[] = () => []
  /** Why nothing can be created, if that is so. */
  refusal: Error | undefined
  readonly #folder = newFolder()

  constructor(clock: Clock) {
    this.disks = new Disks(clock)
    writeFileSync(join(this.#folder, 'boot'), KERNEL)
  }

  addVolume(name: string, bytes: Buffer): void {
    const view = { id: randomUUID(), name, sizeBytes: bytes.length, state: 'healthy' }
    this.volumes.set(name, { ...view, copiesWanted: 2 })
    this.disks.write(name, bytes)
  }

  addGuest(kind: 'project' | 'vm', name: string, bytes: Buffer): void {
    const vm = vmTemplate.parse({
      settings: { name, image: 'small' },
      ...{ id: randomUUID(), imageDigest: 'a'.repeat(64) },
      ...{ isStopped: false, isIsolated: false, hasDisk: true },
    })
    this.guests.set(name, { isProject: kind === 'project', vm })
    this.disks.write(name, bytes)
  }

  remove(name: string): void {
    for (const all of [this.volumes, this.guests, this.ports, this.disks.all]) all.delete(name)
  }

  get components(): Component[] {
    const handlers = this.#handlers()
    const any = z.looseObject({})
    const spec = { summary: 'Stand in', authority: 'read', where: 'daemon' } as const
    const command = { ...spec, input: any, output: any }
    return [
      defineComponent({
        name: VOLUMES_SERVICE.name,
        commands: Object.fromEntries(Object.keys(handlers).map((name) => [name, command])),
        load: async () => (context) => ({
          handlers,
          provides: this.#volumesAt(context),
          survey: async () => this.#survey(),
        }),
      }),
      this.#componentOf(VMS_SERVICE.name, (context) => ({ vmDisks: this.#vmsAt(context) })),
      this.#componentOf(PROJECTS_SERVICE.name, (context) => ({
        projectDisks: this.#projectsAt(context),
      })),
    ]
  }

  #componentOf(name: string, provide: (context: NodeContext) => object): Component {
    return defineComponent({
      name,
      load: async () => (context) => ({ handlers: {}, provides: provide(context) }),
    })
  }

  #survey(): ServiceReport[] {
    return this.#templates(true).map(({ settings: { name } }) => {
      const state = this.isStarting || this.unfinished.has(name) ? 'starting' : 'running'
      return { kind: 'project', name, state, message: '', details: '' }
    })
  }

  #handlers(): Record<string, (input: Input) => Input> {
    return {
      'volume.list': () => ({ volumes: [...this.volumes.values()] }),
      'vm.list': () => ({ vms: [...this.guests.keys()].map((name) => ({ name })) }),
      'vm.show': () => ({ vm: { state: 'running' } }),
      'vm.console': () => ({ lines: this.readConsole() }),
      'bridge.tunnel': () => {
        throw new UsageError('there is no such bridge')
      },
      'house.list': () => ({ vms: [...this.ports].map(([vm, ports]) => ({ vm, ports })) }),
      'house.publish': ({ vm, ports }) => (this.ports.set(vm, ports), {}),
      'kv.backup': () => ({ backup: btoa('the state') }),
      'identity.backup': () => ({ backup: btoa('the identity') }),
      'config.show': () => ({ values: [{ key: 'zone', value: 'cellar', source: 'file' }] }),
      'decisions.list': () => ({ proposals: [] }),
      propose: ({ change }) => {
        const { name, value } = change as Record<'name' | 'value', string>
        this.policies[name] = value
        return {}
      },
      revoke: ({ node }) => (this.revoked.push(node), {}),
    }
  }

  #volumesAt({ membership }: NodeContext): object {
    const createVolumeFrom = async (
      ...[{ name, sizeBytes }, fill, options]: Parameters<VolumesOfNode['createVolumeFrom']>
    ): Promise<void> => {
      if (this.refusal) throw this.refusal
      await this.disks.fill(name, { sizeBytes, fill, resumption: options?.resumption })
      this.volumes.set(name, { id: randomUUID(), name, sizeBytes, copiesWanted: 1 })
    }
    const change = async (name: string, { copies }: Input): Promise<void> =>
      void this.volumes.set(name, { ...this.volumes.get(name), copiesWanted: copies })
    const volumeSnapshots = this.disks.snapshotsAt(membership.node)
    return { volumeSnapshots, createVolumeFrom, volumes: { change } }
  }

  #vmsAt({ membership }: NodeContext): object {
    const boot = join(this.#folder, 'boot')
    return {
      ...this.disks.snapshotsAt(membership.node),
      templates: async () => this.#templates(false),
      createFrom: (vm: VmTemplate, content: DiskContent) => this.#create(false, vm, content),
      erase: async (name: string) => {
        if (this.eraseRefusal) throw this.eraseRefusal
        this.remove(name)
      },
      openImage: async () => ({ kernelPath: boot, initrdPath: boot, kernelArguments: '' }),
      addImage: async (_: string, write: (folder: string) => Promise<{ kernelPath: string }>) => {
        const { kernelPath } = await write(newFolder())
        this.kernels.push(readFileSync(kernelPath, 'utf8'))
      },
    }
  }

  #projectsAt({ membership }: NodeContext): object {
    return {
      ...this.disks.snapshotsAt(membership.node),
      templates: async () =>
        this.#templates(true).map((vm) => ({
          vm,
        })),
      createFrom: ({ vm }: { vm: VmTemplate }, content: DiskContent) =>
        this.#create(true, vm, content),
      previewRevert: async () => [],
      revertsTo: async () => this.revertsTo,
      erase: async (name: string) => this.remove(name),
      settle: async () => {
        await this.beforeSettle()
        const state = this.condition === 'healthy' ? 'running' : 'degraded'
        return { state, services: [{ name: 'web', condition: this.condition }] }
      },
    }
  }

  #templates(ofProjects: boolean): VmTemplate[] {
    return [...this.guests.values()].flatMap((one) => (one.isProject === ofProjects ? one.vm : []))
  }

  async #create(isProject: boolean, vm: VmTemplate, content: DiskContent): Promise<void> {
    if (this.refusal) throw this.refusal
    await this.disks.fill(vm.settings.name, content)
    this.guests.set(vm.settings.name, { isProject, vm: { ...vm, id: randomUUID() } })
  }
}
