import type { VNode } from 'preact'
import type { Project } from '../../client/services.ts'
import type { Query } from '../../client/use-command.ts'
import { bytesText } from '../../core/text.ts'
import { Card, Facts, Loaded } from '../../parts/layout.tsx'
import { Meter } from '../../parts/values.tsx'

/** The disks and the memory of a project's guest, which takes some seconds to measure them. */
export function Usage({ measured }: { readonly measured: Query<Project> }): VNode {
  const meter = (one?: { usedBytes: number; totalBytes: number }): VNode | undefined =>
    one && <Meter used={one.usedBytes} total={one.totalBytes} />
  return (
    <Card title="Disk and memory">
      <Loaded query={measured}>
        {({ usage }) =>
          usage ? (
            <Facts
              of={{
                Disk: meter(usage.disk),
                Images: `${bytesText(usage.imagesBytes)} of that disk`,
                Volumes: meter(usage.volumesDisk),
                Memory: meter(usage.memory),
              }}
            />
          ) : (
            <p class="muted">They cannot be measured now.</p>
          )
        }
      </Loaded>
    </Card>
  )
}
