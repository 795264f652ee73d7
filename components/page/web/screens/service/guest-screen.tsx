import type { VNode } from 'preact'
import type { Service } from '../../client/services.ts'
import { Loaded } from '../../parts/layout.tsx'
import { useModule } from '../../parts/lazy.ts'

export function GuestScreen({ name }: Service): VNode {
  return (
    <Loaded query={useModule(() => import('../../parts/vnc-viewer.tsx'))}>
      {({ VncViewer }) => <VncViewer key={name} name={name} />}
    </Loaded>
  )
}
