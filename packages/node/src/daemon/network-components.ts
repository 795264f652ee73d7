/** The daemon's side of the components that come from the network. */
import {
  type Component,
  type ComponentLoader,
  type ComponentOutline,
  type LoadedComponent,
  NotReadyError,
  type Paths,
} from '@mycelium/component'
import { COMPONENT_NAME, type ComponentHost } from '@mycelium/component/host'
import type { AbortOptions, Clock } from '@mycelium/interface'
import { withTimeout } from '@mycelium/interface/system'
import { Composition, NODE } from '../composition.ts'
import type { EffectiveConfig } from '../config/config.ts'
import { COMPONENT_LOOKUP_MS_MAX } from '../constants.ts'

export interface NetworkComponentsDeps {
  readonly clock: Clock
  readonly init: { readonly paths: Paths; readonly effective: EffectiveConfig }
}

/** Finds the component of an unknown command, and keeps the composition up to date. */
export class NetworkComponents implements ComponentLoader {
  /** The local components, and those from the network that are loaded. */
  composition: Composition
  readonly #deps: NetworkComponentsDeps
  readonly #local: readonly Component[]
  readonly #host: () => ComponentHost | undefined

  constructor(deps: NetworkComponentsDeps, host: () => ComponentHost | undefined) {
    this.#deps = deps
    this.#host = host
    this.composition = deps.init.effective.composition
    this.#local = this.composition.components
  }

  /** Resolves to `undefined` if there is no such component, or the node cannot find out now. */
  async outlineOf(name: string, options: AbortOptions): Promise<ComponentOutline | undefined> {
    if (!COMPONENT_NAME.test(name) || this.#local.some((one) => one.name === name)) return undefined
    const limit = { clock: this.#deps.clock, ms: COMPONENT_LOOKUP_MS_MAX, ...options }
    return await withTimeout(limit, async (signal) => {
      const supplier = await this.#host()?.supplier({ signal })
      return await supplier?.outlineOf(name, { signal })
    }).catch(() => undefined)
  }

  /** Has the component of a command loaded, if it is one of the network's. */
  async supplyFor(command: string, options: AbortOptions): Promise<void> {
    if (this.#deps.init.effective.composition.commands.has(command)) return
    const [name = ''] = command.split('.')
    if ((await this.outlineOf(name, options)) === undefined) return
    await (await this.#host()?.supplier(options))?.supply(name, options)
  }

  async load(...given: Parameters<ComponentLoader['load']>): Promise<LoadedComponent> {
    const { loadComponent } = await import('./component-loader.ts')
    const { clock, init } = this.#deps
    const host = this.#host()
    if (host === undefined) throw new NotReadyError('the node is starting')
    const declare = (component: Component): Disposable => this.#declare(component)
    return await loadComponent({ clock, paths: init.paths, host, declare }, ...given)
  }

  #declare(component: Component): Disposable {
    const compose = (all: readonly Component[]): Composition =>
      new Composition(all.filter((one) => one !== NODE))
    // This throws if it needs a component that is not local, and so may be unloaded under it.
    compose([...this.#local, component])
    this.composition = compose([...this.composition.components, component])
    return {
      [Symbol.dispose]: () => {
        this.composition = compose(this.composition.components.filter((one) => one !== component))
      },
    }
  }
}
