/** A fake of the system of one guest, and of Debian's newest. Their digests are their packages. */
import { unlessAborted } from '@mycelium/interface/system'
import type { VmSystems } from '@mycelium/vms'

type System = Awaited<ReturnType<VmSystems['read']>>
type FindOptions = Parameters<VmSystems['findNewest']>[0]

const systemOf = (packages: string): System => ({ name: 'compose', digest: packages, packages })

export class FakeVmSystems implements VmSystems {
  present: System = systemOf('first')
  newest: string | Error = 'first'
  securityFiles = ['linux_1.deb']
  lookupCount = 0
  /** If true, a lookup ends only when it is aborted. */
  isSilent = false
  /** Is called after each boot with another system. */
  onBoot = (): unknown => undefined

  peek(): ReturnType<VmSystems['peek']> {
    return { ...this.present, isOld: false }
  }

  async read(): Promise<System> {
    return this.present
  }

  async findNewest({ signal, onSecurityFiles }: FindOptions = {}): Promise<string> {
    this.lookupCount++
    if (this.isSilent) await unlessAborted(new Promise(() => {}), signal)
    if (this.newest instanceof Error) throw this.newest
    onSecurityFiles?.(this.securityFiles)
    return this.newest
  }

  async buildNewest(): Promise<System> {
    return systemOf(await this.findNewest())
  }

  async bootWith(_: string, system: System): Promise<void> {
    if (system.digest === this.present.digest) return
    this.present = system
    this.onBoot()
  }
}
