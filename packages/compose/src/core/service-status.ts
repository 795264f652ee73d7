/** One container of a service, as the engine knows it. */
export interface ServiceStatus {
  readonly name: string
  readonly containerId: string
  readonly image: string
  readonly state: 'created' | 'running' | 'paused' | 'restarting' | 'removing' | 'exited' | 'dead'
  /** Only while it runs, and if it has a health check. */
  readonly health?: 'starting' | 'healthy' | 'unhealthy'
  /** Only when it has ended. */
  readonly exitCode?: number
  /** By the guest's clock, as in RFC 3339. Another value means that it was started again. */
  readonly startedAt: string
}
