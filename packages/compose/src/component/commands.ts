/** The input and output schemas of the project commands. */
import {
  type CommandSpecs,
  type InputOf,
  namespaceName,
  nodeId,
  type ResultOf,
} from '@mycelium/component'
import { vmName } from '@mycelium/lan'
import { VM_COMMANDS } from '@mycelium/vms'
import * as z from 'zod'
import {
  CONDITIONS,
  KEPT_OPTION,
  PROJECT_STATES,
  RESTART_REASONS,
  UPDATED_PARTS,
} from '../constants.ts'
import { chosenNameOf } from '../core/model/site.ts'
import { httpsSetting, httpsSite, httpsWish } from './schemas/https.ts'
import { DATA_COMMANDS, originalFile } from './schemas/data-commands.ts'
import { gitInput, gitOrigin } from './schemas/git.ts'
import { shareName } from './schemas/share-name.ts'
import { UPDATE_COMMANDS } from './schemas/update-commands.ts'

/** The key prefix of project records in the shared state. */
export const PROJECTS_PREFIX = 'placement/projects/'
/** The most mounts of shares in one project. */
const SHARES_MAX = 32
/** The most characters of a pasted Compose file or `.env`. Large files have about 50,000. */
const TEXT_LENGTH_MAX = 262_144
const PLAIN_HTTP_HOSTS_MAX = 32

/** A project has the same name as its VM. */
const name = vmName
const lines = z.lazy(() => z.array(z.string()))
const service = z.lazy(() =>
  z.string().regex(/^[\w.][\w.-]{0,254}$/, 'is not a valid service name'),
)

const settings = z.lazy(() => {
  const vm = VM_COMMANDS['vm.create'].input.unwrap().shape
  return z.object({
    survive: vm.survive,
    memoryMebibytes: vm.memoryMebibytes.unwrap().optional(),
    /** In `defaults`: the part of a guessed memory that is always reserved. */
    memoryFloorMebibytes: vm.memoryFloorMebibytes,
    cpus: vm.cpus.unwrap().optional(),
    diskMebibytes: vm.diskMebibytes,
    backups: vm.backups.unwrap().optional(),
    ttlMs: vm.ttlMs.unwrap().optional(),
    maxDelayMs: vm.maxDelayMs,
    /** In `wishes`, each list that is given replaces the former one. */
    rules: vm.rules,
    /** True if the ports are published on the LAN address that VMs share. */
    isShared: z.boolean().optional(),
    lanDevice: vm.lanDevice,
  })
})

/** A `ProjectSource` without its name. Fields that only the guest uses are not validated here. */
const source = z.lazy(() => {
  const objects = z.array(z.looseObject({}))
  return z.looseObject({
    model: z.looseObject({ services: z.record(service, z.looseObject({})) }),
    environment: z.record(z.string(), z.string()),
    passwords: z.array(z.looseObject({ name: z.string(), length: z.int().min(1).max(4_096) })),
    givenPasswords: z.record(z.string().regex(/^[A-Za-z_]\w*$/), z.string()).optional(),
    unsetPasswords: z.array(z.string()).optional(),
    outsidePasswords: z.array(z.string()).optional(),
    ports: z.array(
      z.object({
        service,
        port: z.int().min(1).max(65_535),
        protocol: z.enum(['tcp', 'udp']),
        address: z.ipv4().exactOptional(),
        isInferred: z.boolean().exactOptional(),
      }),
    ),
    https: httpsSite.optional(),
    files: objects,
    hostDirectories: objects.optional(),
    archives: objects,
    logins: objects,
    registries: objects.optional(),
    isStartDeferred: z.boolean().optional(),
    shares: z
      .array(
        z.object({
          name: shareName,
          revision: z.string(),
          options: z.array(z.string().regex(KEPT_OPTION)),
          paths: z.array(z.string()),
        }),
      )
      .max(SHARES_MAX)
      .optional(),
    sharePaths: z.record(z.string(), shareName).optional(),
    originals: z.array(originalFile).optional(),
  })
})

/** A setting absent from `wishes` keeps its value, or comes from `defaults` for a new project. */
const deployment = z.lazy(() =>
  z.object({
    name,
    /** The namespace of a new project. An existing one keeps its own. */
    namespace: namespaceName.optional(),
    source,
    wishes: settings.default({}),
    defaults: settings.default({}),
    /** True if the user confirms the plan, which a change to `restart` needs. */
    isConfirmed: z.boolean().optional(),
  }),
)

/** A project as text. Its handler checks {@link beyondNamespace} once the text has been read. */
const pasted = z.lazy(() =>
  z.object({
    name,
    namespace: namespaceName.optional(),
    compose: z.string().max(TEXT_LENGTH_MAX),
    env: z.string().max(TEXT_LENGTH_MAX).optional(),
    wishes: settings.default({}),
    https: httpsWish.optional(),
    /** The registries that the guest may reach without TLS, each as `HOST[:PORT]`. */
    plainHttp: z.array(z.string().max(255)).max(PLAIN_HTTP_HOSTS_MAX).optional(),
  }),
)

const fromGit = z.lazy(() =>
  pasted.unwrap().omit({ compose: true }).extend(gitInput.unwrap().shape),
)
/** `lines` repeats neither the warnings nor the lacks, of which each prevents a deploy. */
const textPlan = z.lazy(() =>
  z.object({ isNew: z.boolean(), lines, warnings: lines, crowded: lines.optional(), lacks: lines }),
)

/** What a project with a card on the LAN takes. Its guest can reach everything there. */
export const LAN_DEVICE_RIGHT = 'being a device on the LAN'
export const SERIAL_RIGHT = "using a machine's serial device"

/** Names what a deployment takes of the network, besides its quota and an address of its own. */
export function beyondNamespace({
  name,
  source,
  wishes,
  defaults,
}: z.output<typeof deployment>): string | undefined {
  if (source.shares?.length) return 'mounting a share'
  if (wishes.lanDevice || defaults.lanDevice) return LAN_DEVICE_RIGHT
  if (source.https?.choice.isPublic) return 'answering the Internet'
  const chosen = source.https && chosenNameOf(name, source.https)
  if (chosen) return `taking the name ${chosen}`
  if (wishes.isShared || defaults.isShared) return 'publishing on the shared address'
  const { address } = source.ports.find((port) => port.address !== undefined) ?? {}
  return address && `publishing a port on ${address}`
}

/** A `ProjectUsage`. The totals of a disk are what services can have, without the reserve. */
const usage = z.lazy(() => {
  const memory = z.object({ usedBytes: z.int(), totalBytes: z.int() })
  const disk = memory.extend({ usedInodes: z.int(), totalInodes: z.int(), reserveBytes: z.int() })
  return z.object({ disk, volumesDisk: disk.optional(), imagesBytes: z.int(), memory })
})

/** A `Restarts`: `count` covers the last 10 minutes, and restarts by the owner do not count. */
const restarts = z.lazy(() =>
  z.object({
    count: z.int(),
    totalCount: z.int(),
    reason: z.enum(RESTART_REASONS),
    exitCode: z.int().optional(),
  }),
)

const project = z.lazy(() =>
  z.object({
    name: z.string(),
    /** It is absent for `default`. */
    namespace: z.string().optional(),
    /** The state is `unfinished` if the last deploy or the removal has not completed. */
    state: z.enum(PROJECT_STATES),
    survive: settings.unwrap().shape.survive,
    vm: VM_COMMANDS['vm.create'].output.shape.vm.optional(),
    /** The containers. A node that cannot query the engine reports the published health. */
    services: z.array(
      z.object({
        name: z.string(),
        condition: z.enum(CONDITIONS),
        containerId: z.string().optional(),
        image: z.string().optional(),
        state: z.string().optional(),
        health: z.string().optional(),
        exitCode: z.int().optional(),
        startedAt: z.string().optional(),
        isStopped: z.boolean().optional(),
        waitsFor: z.object({ share: z.string(), problem: z.string().optional() }).optional(),
        restarts: restarts.optional(),
        isOutOfMemory: z.boolean().optional(),
        memoryBytes: z.int().optional(),
        memoryLimitBytes: z.int().optional(),
      }),
    ),
    /** Present if it was asked for, and the guest has just been measured. */
    usage: usage.optional(),
    /** The services with newer images, whether there is a newer system, and the update windows. */
    updates: z.object({ images: lines, system: z.boolean(), windows: lines }).optional(),
    /** The commit from which it was deployed. */
    git: gitOrigin.optional(),
    /** True if later commits are deployed too. */
    isFollowing: z.boolean().optional(),
    /** True if it gets no later commits for now. A note says why. */
    isFollowingPaused: z.boolean().optional(),
    /** The person or the API key with whose roles it deploys later commits. */
    followsAs: z.string().optional(),
    urls: lines,
    /** Human-readable problems and advice. */
    notes: lines,
    /** A human-readable summary of where the project runs and what it survives. */
    message: z.string(),
  }),
)

const side = z.lazy(() => z.int().min(1).max(65_535))
export const terminalSize = z.lazy(() => z.object({ rows: side, columns: side }))
/** Selects services of a project. An empty list means all. */
const chosen = z.lazy(() => z.object({ name, services: z.array(service).max(256).default([]) }))
const changed = z.lazy(() => z.object({ project, changes: lines }))

const STREAMED = {
  where: 'daemon',
  isStreamed: true,
  isAudited: true,
  auditedFields: ['name', 'service', 'services', 'oneOff'],
} as const
const OPERATION = { ...STREAMED, authority: 'operate', input: chosen, output: changed } as const

/** The project commands of a node. `messages.ts` defines what they stream. */
export const PROJECT_COMMANDS = {
  'project.list': {
    summary: 'List projects and the status of their services',
    access: { role: 'read', on: { field: 'name' }, lists: { field: 'projects', by: 'name' } },
    authority: 'read',
    where: 'daemon',
    waitsFor: 'the guests of the projects to answer',
    // The command may be silent while it waits for an unresponsive engine.
    silenceMs: 60_000,
    input: z.lazy(() =>
      z.object({
        name: name.optional(),
        withUsage: z.boolean().optional(),
        /** If true, a full node first waits for the services of the named project to start. */
        awaitsBoot: z.boolean().optional(),
      }),
    ),
    output: z.lazy(() =>
      z.object({
        projects: z.array(project),
        /** True if the network has lock-step processes, which `deploy` starts too. */
        hasProcesses: z.boolean().optional(),
      }),
    ),
  },
  'project.https': {
    summary: "Show the domain and a project's earlier choice of HTTPS, for reading its file",
    access: { role: 'admin', on: { field: 'name', creates: true } },
    authority: 'read',
    where: 'daemon',
    input: z.lazy(() => z.object({ name, namespace: namespaceName.optional() })),
    output: httpsSetting,
  },
  'project.plan': {
    summary: 'Show what a deploy would change or reject',
    access: { role: 'admin', on: { field: 'name', creates: true }, beyondNamespace },
    authority: 'read',
    where: 'daemon',
    isStreamed: true,
    input: deployment,
    output: z.lazy(() =>
      z.object({
        isNew: z.boolean(),
        settings,
        hosts: z.array(nodeId),
        lacks: lines,
        /** As in `vm.plan`. */
        advisedLacks: z
          .array(z.object({ message: z.string(), remedy: z.string().optional() }))
          .optional(),
        /** Warnings with remedies, such as why the guest runs more slowly than it could. */
        warnings: lines.optional(),
        /** The warnings of `vm.plan` about memory that other programs use. */
        crowded: lines.optional(),
        /** As in `vm.plan`. Absent if the project already has a guest. */
        hashPauseMs: z.int().optional(),
        /** As in `vm.plan`, and also for a project that has a guest. */
        emulationCost: z.string().optional(),
        /** True if its guest will reserve all of its guessed size. */
        lacksCeiling: z.boolean().optional(),
        link: VM_COMMANDS['vm.plan'].output.unwrap().shape.link,
        /** As in `vm.plan`. */
        siteDelay: z.string().optional(),
        /** A warning: a gateway lacks passt, which the guest needs to reach registries. */
        noWayOut: z.string().optional(),
        changes: lines,
      }),
    ),
  },
  'project.deploy': {
    ...STREAMED,
    summary: 'Create a project, or apply changes to it',
    access: { role: 'admin', on: { field: 'name', creates: true }, beyondNamespace },
    authority: 'admin',
    input: deployment,
    output: changed,
  },
  'project.plan-text': {
    summary: 'Show the plan for the text of a Compose file',
    access: { role: 'admin', on: { field: 'name', creates: true } },
    authority: 'read',
    where: 'daemon',
    isStreamed: true,
    input: pasted,
    output: textPlan,
  },
  'project.deploy-text': {
    ...STREAMED,
    summary: 'Create or change a project from the text of a Compose file',
    access: { role: 'admin', on: { field: 'name', creates: true } },
    authority: 'admin',
    input: pasted,
    output: z.lazy(() => changed.unwrap().extend({ lines })),
  },
  'project.plan-git': {
    summary: 'Show the plan for a project in a git repository',
    access: { role: 'admin', on: { field: 'name', creates: true } },
    authority: 'read',
    where: 'daemon',
    isStreamed: true,
    input: fromGit,
    output: z.lazy(() =>
      textPlan.unwrap().extend({ commit: z.string(), hostKey: z.string().optional() }),
    ),
  },
  'project.deploy-git': {
    ...STREAMED,
    summary: 'Create or change a project from a git repository',
    access: { role: 'admin', on: { field: 'name', creates: true } },
    authority: 'admin',
    auditedFields: ['name', 'ref', 'path', 'commit', 'follow'],
    auditedUrls: ['url'],
    input: fromGit,
    output: z.lazy(() => changed.unwrap().extend({ lines })),
  },
  'project.logs': {
    ...STREAMED,
    summary: "Show the logs of a project's services",
    access: { role: 'operate', on: { field: 'name' } },
    authority: 'operate',
    input: z.lazy(() =>
      chosen
        .unwrap()
        .extend({ follow: z.boolean().default(false), tail: z.int().min(0).exactOptional() }),
    ),
    output: z.lazy(() => z.object({})),
  },
  'project.exec': {
    ...STREAMED,
    summary: "Run a command in a project's service",
    access: { role: 'admin', on: { field: 'name' } },
    authority: 'admin',
    input: z.lazy(() =>
      z.object({
        name,
        service,
        command: z.array(z.string()).min(1),
        user: z.string().exactOptional(),
        workdir: z.string().exactOptional(),
        terminal: terminalSize.exactOptional(),
        /** True runs the command in a new container of the service, which is removed afterwards. */
        oneOff: z.boolean().exactOptional(),
        /** The entrypoint of that container. */
        entrypoint: z.string().exactOptional(),
      }),
    ),
    output: z.lazy(() => z.object({ exitCode: z.int() })),
  },
  'project.engine': {
    ...STREAMED,
    summary: "Open an audited HTTP connection to a project's container engine",
    access: { role: 'admin', on: { field: 'name' } },
    authority: 'admin',
    input: z.lazy(() => z.object({ name })),
    output: z.lazy(() => z.object({})),
  },
  ...DATA_COMMANDS,
  ...UPDATE_COMMANDS,
  'project.restart': {
    ...OPERATION,
    summary: 'Restart a project or some of its services',
    access: { role: 'operate', on: { field: 'name' } },
  },
  'project.stop': {
    ...OPERATION,
    summary: 'Stop a project or some services, keeping the data',
    access: { role: 'operate', on: { field: 'name' } },
  },
  'project.start': {
    ...OPERATION,
    summary: 'Start a project or some of its services',
    access: { role: 'operate', on: { field: 'name' } },
  },
  'project.update': {
    ...OPERATION,
    summary: "Update a project's images, kernel and container engine",
    access: { role: 'operate', on: { field: 'name' } },
    input: z.lazy(() => z.object({ name, only: z.enum(UPDATED_PARTS).optional() })),
  },
  'project.failover': {
    ...STREAMED,
    summary: "Kill a project's active instance and report what its clients saw",
    access: { role: 'admin', on: { field: 'name' } },
    authority: 'admin',
    input: z.lazy(() => z.object({ name })),
    output: z.lazy(() =>
      z.object({
        ok: z.boolean(),
        /** The node that ran it. */
        from: z.string(),
        /**
         * The longest wait for a response or, if the guest reboots, the time until its ports
         * respond.
         */
        waitMs: z.int(),
        /** The URLs that responded before the failover. */
        urls: lines,
        failures: lines,
        project,
      }),
    ),
  },
  'project.remove': {
    ...STREAMED,
    summary: 'Remove a project and all its data',
    access: { role: 'admin', on: { field: 'name' } },
    authority: 'admin',
    input: z.lazy(() => z.object({ name, volumes: z.boolean().default(false) })),
    output: z.lazy(() => z.object({ name })),
  },
} as const satisfies CommandSpecs

export type Commands = typeof PROJECT_COMMANDS
export type Input<Name extends keyof Commands> = InputOf<Commands[Name]>
export type Result<Name extends keyof Commands> = ResultOf<Commands[Name]>
export type ProjectView = z.output<typeof project>
export type ProjectSettings = z.output<typeof settings>
