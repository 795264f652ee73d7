/** The actions on a project or a VM. */
import { call } from '../client/commands.ts'
import { nameOf } from '../client/http.ts'
import type { Overview } from '../client/network.ts'
import type { Project, Service, Vm } from '../client/services.ts'
import { durationText, timeText } from '../core/text.ts'
import { Field } from '../parts/form.tsx'
import { type Action, Steps } from './action.tsx'

/** What a guest goes through when it changes its machine, by what it survives. */
const EFFECTS = {
  memory: 'It keeps its memory and its connections, and clients wait for a moment.',
  disk: 'It boots again with all flushed data, and connections end.',
  restart: 'It boots again with empty volumes, and connections end.',
}
const effectOn = ({ survive = 'memory' }: Vm): string => EFFECTS[survive]

const statusOf = ({ name, state, message }: Project | Vm): string =>
  state === 'starting' || state === message
    ? `${name} is ${state}.`
    : `${name} is ${state}: ${message}`

export const move = (vm: Vm, machines: Overview['machines']): Action => ({
  label: 'Move',
  title: `Move ${vm.name}`,
  plan: () => {
    const isStandby = (node: string): boolean => vm.protectedBy.includes(node)
    const targets = machines
      .filter(({ node, state }) => node !== vm.node && state === 'up')
      .sort((one, other) => Number(isStandby(other.node)) - Number(isStandby(one.node)))
      .map(({ node, name }) => [node, isStandby(node) ? `${name} (standby)` : name] as const)
    if (targets.length === 0) return { body: <p>No other machine is up.</p> }
    return {
      body: (
        <>
          <p>{effectOn(vm)}</p>
          <Field label="Move it to" name="to" options={targets} />
        </>
      ),
      isDangerous: vm.survive === 'restart',
      warnings:
        vm.backups === 1 && vm.survive !== 'disk'
          ? ['After a move to its standby, it is unprotected until that has been replaced.']
          : [],
      run: async (options, fields) => {
        const moved = await call('vm.migrate', { name: vm.name, to: fields('to') }, options)
        return (
          <p>
            {vm.name} now runs on {nameOf(moved.vm.node ?? fields('to'))}.
          </p>
        )
      },
    }
  },
})

export const protect = ({ name, memoryMebibytes }: Vm): Action => ({
  label: 'Add a standby',
  title: `Protect ${name}`,
  plan: () => ({
    body: (
      <p>
        Another machine reserves {memoryMebibytes} MiB of memory for it, and takes over if its
        machine fails. Replication slows its responses.
      </p>
    ),
    run: (options) =>
      call('vm.protect', { name, backups: 1 }, options).then(() => (
        <p>It is protected once the standby has caught up.</p>
      )),
  }),
})

export const drill = ({ name, kind }: Service, vm: Vm): Action => ({
  label: 'Run a drill',
  title: `Test the failover of ${name}`,
  plan: () => {
    if (vm.survive === 'restart') return { body: <p>A drill would empty the volumes of {name}.</p> }
    if (!vm.isProtected)
      return { body: <p>{name} is not protected now, so it would not survive the drill.</p> }
    return {
      body: (
        <Steps
          of={[
            `The guest on ${nameOf(vm.node ?? '')} is killed, and another machine takes over.`,
            effectOn(vm),
            'Other services are not touched.',
          ]}
        />
      ),
      run: async (options) => {
        if (kind !== 'project')
          return <p>{statusOf((await call('vm.failover', { name }, options)).vm)}</p>
        const { ok, waitMs, failures, project } = await call('project.failover', { name }, options)
        if (!ok) throw new Error(`The drill failed: ${failures.join('; ')}`)
        return (
          <Steps
            of={[`The drill passed. A client waited ${durationText(waitMs)}.`, statusOf(project)]}
          />
        )
      },
    }
  },
})

const OPERATIONS = {
  'project.start': ['Start', 'Its stopped services start.'],
  'project.stop': ['Stop', 'Its services stop, and connections end. Its data is kept.'],
  'project.restart': ['Restart', 'Its services restart, and connections end.'],
  'project.update': [
    'Update',
    'It gets the newest images, kernel and engine. What changes is restarted.',
  ],
  'vm.start': ['Start', 'It boots.'],
  'vm.stop': ['Stop', 'It is shut down, and loses its memory and its connections.'],
} as const

export const operate = (command: keyof typeof OPERATIONS, name: string): Action => ({
  label: OPERATIONS[command][0],
  title: `${OPERATIONS[command][0]} ${name}`,
  plan: () => ({
    body: <p>{OPERATIONS[command][1]}</p>,
    run: async (options) => {
      const result = await call(command, { name }, options)
      return (
        <Steps
          of={
            'vm' in result ? [statusOf(result.vm)] : [...result.changes, statusOf(result.project)]
          }
        />
      )
    },
  }),
})

export const remove = (name: string): Action => ({
  label: 'Remove',
  title: `Remove ${name}`,
  plan: () => ({
    body: <Field label={`Type ${name} to confirm`} name="name" pattern={name} />,
    isDangerous: true,
    warnings: ['This deletes its volumes and snapshots on all machines. Only backups stay.'],
    run: async (options) => {
      await call('project.remove', { name, volumes: true }, options)
      location.hash = '#/'
      return <p>{name} is removed.</p>
    },
  }),
})

export const showPasswords = (name: string): Action => ({
  label: 'Passwords',
  title: `The generated passwords of ${name}`,
  plan: async (options) => {
    const all = Object.entries((await call('project.passwords', { name }, options)).passwords)
    return {
      body: all.length === 0 ? <p>It has none.</p> : all.map((one) => <code>{one.join('=')}</code>),
    }
  },
})

export const takeSnapshot = (name: string): Action => ({
  label: 'Take a snapshot',
  title: `Take a snapshot of ${name}`,
  plan: () => ({
    body: <p>It keeps running. The snapshot stays on its machines, so it replaces no backup.</p>,
    run: async (options) => {
      const { snapshot, notes } = await call('snapshot.take', { name }, options)
      return <Steps of={[`The snapshot ${snapshot.name} is taken.`, ...notes]} />
    },
  }),
})

export const rollBack = (
  name: string,
  to: { readonly name: string; readonly time: number },
): Action => ({
  label: 'Roll back',
  title: `Roll ${name} back to ${to.name}`,
  plan: async (planning) => {
    const input = { name, snapshot: to.name }
    const { changes } = await call('snapshot.rollback', { ...input, isPlan: true }, planning)
    return {
      body: <Steps of={[`The snapshot was taken at ${timeText(to.time)}.`, ...changes]} />,
      isDangerous: true,
      run: async (options) => {
        const { undo, isHealthy } = await call('snapshot.rollback', input, options)
        return (
          <p>
            {name} is rolled back{isHealthy === false && ', but not all its services run'}.
            {undo && ` The snapshot ${undo.name} undoes that.`}
          </p>
        )
      },
    }
  },
})
