// The part of Preact 8 that the console uses. The server serves the library at /console/preact/;
// rootDirs in tsconfig.json puts this file in its place.

export class VNode {
  private nodeName: unknown;
}

export type Child = VNode | string | number | boolean | null | undefined | Child[];

export class Component<Props, State> {
  constructor(props: Props);
  props: Props;
  state: State;
  base?: HTMLElement;
  setState(change: Partial<State>, rendered?: () => void): void;
}

export function h(type: unknown, attributes: object, children?: unknown): VNode;
export function render(node: Child, parent: Element, replaced?: Element): Element;
export const options: { beforeUnmount?: (component: object) => void };
