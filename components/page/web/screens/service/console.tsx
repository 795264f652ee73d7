import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { call } from '../../client/commands.ts'
import { useNetwork } from '../../client/network.ts'
import type { Service } from '../../client/services.ts'
import { untilDue } from '../../client/use-command.ts'
import { Field, fieldsOf } from '../../parts/form.tsx'
import { Card, Loaded } from '../../parts/layout.tsx'
import { useModule } from '../../parts/lazy.ts'
import { Output } from '../../parts/output.tsx'
import { useLines } from './use-lines.ts'

export function Console({ name, project, namespace = '' }: Service): VNode {
  const { may } = useNetwork()
  const output = useLines(name, async (add, signal) => {
    for (let after: string | undefined; !signal.aborted; await untilDue(500, signal)) {
      const { lines, next, missed } = await call(
        'vm.console',
        { name, after, waitSeconds: 5 },
        { signal },
      )
      if (after !== undefined && missed > 0) add(`(${missed} lines are missing here)`)
      for (const line of lines) add(line)
      after = next
    }
  })
  const services = [...new Set(project?.services.map((one) => one.name))].filter(
    (one) => one !== 'mycelium-https',
  )
  return (
    <>
      {project && may('admin', namespace) && <Shells name={name} services={services} />}
      <Card title="Serial console of the guest">
        <Loaded query={output}>
          {(lines) => <Output label="Console lines" lines={lines} follows />}
        </Loaded>
      </Card>
    </>
  )
}

function Shells({
  name,
  services,
}: {
  readonly name: string
  readonly services: readonly string[]
}): VNode {
  const [opened, setOpened] = useState<{ service: string; at: number }>()
  return (
    <Card title="Shell in a container">
      <form
        class="inline"
        onSubmit={(event) => setOpened({ service: fieldsOf(event)('service'), at: Date.now() })}
      >
        <Field label="Service" name="service" options={services.map((one) => [one, one])} />
        <button>Open a shell</button>
      </form>
      <Loaded query={useModule(() => import('../../parts/shell.tsx'))}>
        {({ Shell }) => opened && <Shell key={opened.at} name={name} service={opened.service} />}
      </Loaded>
    </Card>
  )
}
