import type { VNode } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import uPlot from 'uplot'
import { SAMPLE_INTERVAL_MS } from '../../src/constants.ts'

const HEIGHT = 180
/** These colours are readable on both the light and the dark background. */
const COLORS = { line: '#17935f', area: '#17935f26', grid: '#80808026' }
const SPAN_MS_MIN = 10 * SAMPLE_INTERVAL_MS

interface GraphProps {
  readonly label: string
  /** A value of null breaks the line. */
  readonly points: readonly (readonly [unixMs: number, value: number | null])[]
  /** The top of the scale. @default the highest value */
  readonly max?: number
  readonly format: (value: number) => string
}

/** One value over time. Screen readers get its last and its highest value. */
export function Graph({ label, points, max, format }: GraphProps): VNode {
  const box = useRef<HTMLDivElement>(null)
  const [times, values] = [points.map(([at]) => at), points.map(([, value]) => value)]
  const [end = 0, peak] = [times.at(-1), Math.max(0, ...values.map((value) => value ?? 0))]
  const last = values.at(-1) ?? null
  useEffect(() => {
    const parent = box.current
    if (parent === null) return undefined
    const top = max ?? Math.max(1, peak)
    const stroke = (): string => getComputedStyle(parent).color
    const axis = { stroke, grid: { stroke: COLORS.grid, width: 1 }, ticks: { show: false } }
    const clock = (at: number): string =>
      new Date(at).toLocaleTimeString([], { timeStyle: 'short' })
    const size = (): { width: number; height: number } => ({
      width: parent.clientWidth,
      height: HEIGHT,
    })
    const isGap = (index: number): boolean => (values[index] ?? null) === null
    const lonely = [...values.keys()].filter((at) => !isGap(at) && isGap(at - 1) && isGap(at + 1))
    const options: uPlot.Options = {
      ...size(),
      ms: 1,
      cursor: { y: false, drag: { x: false } },
      scales: {
        x: { range: [Math.min(...times, end - SPAN_MS_MIN), end] },
        y: { range: [0, top] },
      },
      axes: [
        { ...axis, size: 28, space: 80, values: (_, ticks) => ticks.map(clock) },
        { ...axis, size: 76, splits: [0, top / 2, top], values: (_, ticks) => ticks.map(format) },
      ],
      series: [
        { value: (_, at) => (at ? clock(at) : '') },
        {
          label,
          stroke: COLORS.line,
          fill: COLORS.area,
          width: 2,
          // A value without a neighbour has no line.
          points: { show: false, filter: () => lonely, size: 6, fill: COLORS.line },
          value: (_, value) => (value === null ? '–' : format(value)),
        },
      ],
    }
    const plot = new uPlot(options, [times, values], parent)
    const observer = new ResizeObserver(() => plot.setSize(size()))
    observer.observe(parent)
    const scheme = matchMedia('(prefers-color-scheme: dark)')
    scheme.onchange = () => plot.redraw()
    return () => {
      scheme.onchange = null
      observer.disconnect()
      plot.destroy()
    }
  }, [end])
  return (
    <figure>
      <figcaption>
        <b>{label}</b>{' '}
        <span class="muted">
          {last !== null && `${format(last)} now, `}
          {format(peak)} at most
        </span>
      </figcaption>
      <div class="graph muted" ref={box} aria-hidden="true" />
    </figure>
  )
}
