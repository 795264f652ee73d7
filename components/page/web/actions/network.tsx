/** The actions on machines, and on the whole network. */
import { call, type CallOptions, type Result } from '../client/commands.ts'
import { nameOf } from '../client/http.ts'
import { Field } from '../parts/form.tsx'
import { Output } from '../parts/output.tsx'
import { Time } from '../parts/values.tsx'
import { type Action, Steps } from './action.tsx'

export const ADD_MACHINE: Action = {
  label: 'Add a machine',
  title: 'Add a machine',
  plan: () => ({
    body: (
      <>
        <p>You get a code with which one machine on this LAN joins the network.</p>
        <Field
          label="Type"
          name="type"
          options={[
            ['full', 'Full node: runs services, votes, and holds all keys'],
            ['light', 'Light node: has no vote, and cannot manage the network'],
          ]}
        />
      </>
    ),
    run: async (options, fields) => {
      const nodeType = fields('type') === 'full' ? 'sclerotium-dedicated' : 'rhizomorph'
      const { code, expiresAt, isDiscoverable } = await call('code.create', { nodeType }, options)
      return (
        <>
          <p>
            Install Mycelium on the new machine, and run this there before{' '}
            <Time at={1_000 * expiresAt} />:
          </p>
          <Output label="Command" lines={[`sudo mycelium join ${code}`]} />
          {!isDiscoverable && (
            <p class="note warn">
              This node listens only on loopback, so other machines cannot reach it.
            </p>
          )}
        </>
      )
    },
  }),
}

async function planDrain(
  node: string,
  options: CallOptions,
): Promise<Pick<Result<'machines.drain'>['machines'][number], 'losses' | 'steps'>> {
  const { machines } = await call('machines.drain', { node, isPlan: true }, options)
  return machines[0] ?? { losses: [], steps: [] }
}

export const drain = (node: string): Action => ({
  label: 'Drain',
  title: `Drain ${nameOf(node)}`,
  plan: async (planning) => {
    const { losses, steps } = await planDrain(node, planning)
    return {
      body: (
        <>
          <p>Its work moves to the other machines, so that you can switch it off.</p>
          <Steps of={steps.map((step) => `It waits for ${step}.`)} />
        </>
      ),
      isDangerous: losses.some(({ name }) => name !== 'standby'),
      warnings: losses.map(
        ({ message, fix }) => `Without it, ${message}.${fix ? ` To avoid that: ${fix}` : ''}`,
      ),
      run: async (options) => {
        // A drain accepts kinds of losses, which must not cover more than was shown.
        const shown = losses.map(({ message }) => message)
        if ((await planDrain(node, options)).losses.some(({ message }) => !shown.includes(message)))
          throw new Error('The plan has changed, so nothing was done.')
        await call(
          'machines.drain',
          { node, accept: [...new Set(losses.map(({ name }) => name))] },
          options,
        )
        return <p>The drain has begun. The machine's screen says when you may switch it off.</p>
      },
    }
  },
})

export const resume = (node: string): Action => ({
  label: 'Resume',
  title: `Put ${nameOf(node)} back into service`,
  plan: () => ({
    body: <p>It takes work again.</p>,
    run: (options) =>
      call('machines.resume', { node }, options).then(() => <p>It is returning to service.</p>),
  }),
})

export const REBALANCE: Action = {
  label: 'Rebalance',
  title: 'Bring guests and replicas in line with their rules',
  plan: async (planning) => {
    const { moves, obstacles: warnings } = await call('placement.plan', {}, planning)
    if (moves.length === 0) return { body: <p>No move would help.</p>, warnings }
    return {
      body: <Steps of={moves.map(({ message }) => message)} />,
      warnings,
      run: async (options) => {
        for (const { message: line, ...move } of moves) {
          options.onMessage?.({ type: 'progress', line })
          await call('placement.move', move, options)
        }
        return <p>The planned moves are done.</p>
      },
    }
  },
}

/** @param names - empty for everything */
export const backUp = (names: string[]): Action => ({
  label: 'Back up now',
  title: `Back up ${names.join(', ') || 'everything'}`,
  plan: () => ({
    body: <p>What has changed since the last backup is sent. Services keep running.</p>,
    run: async (options) => {
      const { problems } = await call('backup.run', { names }, options)
      return <Steps of={['The backup has ended.', ...problems.map(({ message }) => message)]} />
    },
  }),
})

export const SET_RANGE: Action = {
  label: 'Choose LAN addresses',
  title: 'Choose the addresses for services and for this page',
  plan: async (planning) => ({
    body: (
      <Field
        label="Addresses"
        name="range"
        defaultValue={(await call('house.list', {}, planning)).range ?? 'dhcp'}
        hint={
          'Give dhcp, or a range that your router does not assign, such as 192.168.1.240-249. ' +
          'On rented servers, give own.'
        }
      />
    ),
    warnings: [
      'If this page has a shared address outside the new ones, it moves.',
      'Anyone on the Internet can reach ports on public addresses, and a hoster may block ' +
        'a server that uses a range.',
    ],
    run: async (options, fields) => {
      const { range, isHere } = await call(
        'house.range',
        { range: fields('range').trim() },
        options,
      )
      if (range === undefined || isHere) return <p>The addresses are set.</p>
      return <p class="note warn">They are set, but the serving machine is not on their LAN.</p>
    },
  }),
}
