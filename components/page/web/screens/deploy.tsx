import type { VNode } from 'preact'
import { useContext } from 'preact/hooks'
import { type Action, OpenAction } from '../actions/action.tsx'
import { call, type Input } from '../client/commands.ts'
import { useNetwork } from '../client/network.ts'
import { pathOf } from '../client/services.ts'
import { Field, type Fields, fieldsOf } from '../parts/form.tsx'
import { Heading } from '../parts/layout.tsx'
import { PlanRows } from '../parts/plan-rows.tsx'
import { Output } from '../parts/output.tsx'

const EXAMPLE = "services:\n  web:\n    image: nginx\n    ports: ['80:80']"
const SURVIVALS = [
  ['', 'The default'],
  ['memory', 'Memory, disk and connections'],
  ['disk', 'The disk: it boots again'],
  ['restart', 'Nothing: it starts empty'],
] as const

/** What has been typed. It outlasts a visit to another screen, and is never stored. */
let draft: Fields | undefined

export function DeployScreen(): VNode {
  const namespaces = useNetwork()
    .namespacesWith('admin')
    .map((name) => [name, name] as const)
  const open = useContext(OpenAction)
  const kept = (name: string) => ({ name, defaultValue: draft?.(name) })
  if (namespaces.length === 0) return <Heading title="A deploy needs admin in a namespace" />
  return (
    <>
      <Heading title="Deploy a Compose file">
        You see the plan first. Its flags, such as --memory, are under "More options". The name of
        an existing project changes that project.
      </Heading>
      <form
        class="card"
        onInput={(event) => (draft = fieldsOf(event))}
        onSubmit={(event) => open(deploy(inputOf(fieldsOf(event))))}
      >
        <div class="columns">
          <Field
            label="Project name"
            {...kept('name')}
            pattern="[A-Za-z0-9\-]{1,63} ?"
            hint="Use letters, digits and hyphens."
          />
          {namespaces.length > 1 && (
            <Field label="Namespace" {...kept('namespace')} options={namespaces} />
          )}
        </div>
        <Field
          label="Compose file"
          {...kept('compose')}
          rows={14}
          placeholder={EXAMPLE}
          hint='A project that needs other files, such as a Dockerfile, takes "mycelium deploy".'
        />
        <Field label="Variables, as in .env (optional)" {...kept('env')} rows={3} isOptional />
        <details>
          <summary>More options</summary>
          <div class="columns">
            <Field
              label="What survives a failure"
              {...kept('survive')}
              options={SURVIVALS}
              isOptional
            />
            <Field label="Standbys" {...kept('backups')} pattern="\d+" isOptional />
            <Field label="Memory in MiB" {...kept('memory')} pattern="\d+" isOptional />
            <Field label="CPUs" {...kept('cpus')} pattern="\d+" isOptional />
            <Field label="Disk in GiB" {...kept('disk')} pattern="\d+" isOptional />
            <Field
              label="Registry without TLS"
              {...kept('plainHttp')}
              placeholder="HOST:PORT"
              isOptional
            />
          </div>
        </details>
        <div class="buttons">
          <button class="primary" aria-haspopup="dialog">
            Show the plan
          </button>
        </div>
      </form>
    </>
  )
}

function inputOf(fields: Fields): Input<'project.plan-text'> {
  const number = (name: string, unit = 1): number | undefined =>
    fields(name) ? unit * Number(fields(name)) : undefined
  return {
    name: fields('name').trim().toLowerCase(),
    namespace: fields('namespace') || undefined,
    compose: fields('compose'),
    env: fields('env') || undefined,
    plainHttp: fields('plainHttp')
      .split(/[\s,]+/)
      .filter(Boolean),
    wishes: {
      survive: SURVIVALS.find(([value]) => value === fields('survive'))?.[0] || undefined,
      backups: number('backups'),
      memoryMebibytes: number('memory'),
      cpus: number('cpus'),
      diskMebibytes: number('disk', 1_024),
    },
  }
}

const deploy = (input: Input<'project.plan-text'>): Action => ({
  label: 'Deploy',
  title: `Deploy ${input.name}`,
  plan: async (planning) => {
    const { isNew, lines, warnings, lacks } = await call('project.plan-text', input, planning)
    const body = (
      <>
        {!isNew && <p class="note warn">This changes the existing project {input.name}.</p>}

        {lacks.map((lack) => (
          <p class="note bad">It cannot be deployed: {lack}</p>
        ))}
        <PlanRows lines={lines} />
      </>
    )
    if (lacks.length > 0) return { body, warnings }
    return {
      body,
      warnings,
      run: async (options) => {
        const result = await call('project.deploy-text', input, options)
        if (location.hash === '#/deploy' && draft?.('compose') === input.compose) {
          draft = undefined
          location.hash = pathOf({ kind: 'project', name: input.name })
        }
        return <Output label="Result" lines={result.lines} />
      },
    }
  },
})
