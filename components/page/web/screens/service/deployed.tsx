/** What a project was deployed from, and what that deploy printed. Both may hold secrets. */
import type { VNode } from 'preact'
import { call, type Result } from '../../client/commands.ts'
import type { Service } from '../../client/services.ts'
import { useOnce } from '../../client/use-command.ts'
import { Card, Loaded } from '../../parts/layout.tsx'
import { Output } from '../../parts/output.tsx'
import { Time } from '../../parts/values.tsx'

export function ComposeFile({ name }: Service): VNode {
  const query = useOnce((signal) => call('project.file', { name }, { signal }))
  return (
    <Card title="The deployed Compose file">
      <Loaded query={query}>{(result) => <Files {...result} />}</Loaded>
    </Card>
  )
}

function Files({ files: [main, ...others], uploaded }: Result<'project.file'>): VNode {
  if (!main) return <p class="muted">It is not kept yet. The next deploy keeps it.</p>
  return (
    <div class="file stack">
      <Output label={main.path} lines={[main.text]} />
      {others.map(({ path, text }) => (
        // They are closed at first, because env files usually hold passwords.
        <details key={path}>
          <summary>{path}</summary>
          <Output label={path} lines={[text]} />
        </details>
      ))}
      {uploaded.length > 0 && <p class="muted">The deploy also uploaded {uploaded.join(', ')}.</p>}
    </div>
  )
}

export function DeployLog({ name }: Service): VNode {
  const query = useOnce((signal) => call('project.deploy-log', { name }, { signal }))
  return (
    <Card title="The last deploy">
      <Loaded query={query}>
        {({ lines, endedAt }) =>
          endedAt === undefined ? (
            <p class="muted">Its output is not kept. The next deploy keeps it.</p>
          ) : (
            <>
              <p class="muted">
                It ended at <Time at={endedAt} />.
              </p>
              <Output label="Lines of the deploy" lines={lines} follows />
            </>
          )
        }
      </Loaded>
    </Card>
  )
}
