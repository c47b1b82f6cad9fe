import type { ClusterId } from "@stratalog/base";
import { emptyImage, type MetadataImage } from "./image.ts";

/** The cluster's metadata as one broker knows it: committed, but possibly a little old. */
export interface ClusterView {
  readonly image: MetadataImage;
  /** Index of the controller's log that the image reflects; 0 before the first image. */
  readonly appliedIndex: number;
  /** Whether the cluster's id is known, so that requests can be answered. */
  readonly isFormed: boolean;
  readonly clusterId: ClusterId | undefined;
  /** Calls back after each change of the image. Returns a function that removes the callback. */
  onChange(callback: (image: MetadataImage, previous: MetadataImage) => void): () => void;
}

/** The only copy of the image on a broker. Invariant: the index decreases only by `startOver`. */
export class MetadataView implements ClusterView {
  #image = emptyImage();
  #appliedIndex = 0;
  readonly #callbacks = new Set<(image: MetadataImage, previous: MetadataImage) => void>();

  get image(): MetadataImage {
    return this.#image;
  }

  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  get isFormed(): boolean {
    return this.#image.clusterId !== undefined;
  }

  get clusterId(): ClusterId | undefined {
    return this.#image.clusterId;
  }

  onChange(callback: (image: MetadataImage, previous: MetadataImage) => void): () => void {
    this.#callbacks.add(callback);
    return () => {
      this.#callbacks.delete(callback);
    };
  }

  /** Takes the next image whatever its index. */
  startOver(): void {
    this.#appliedIndex = 0;
  }

  /** Replaces the image with a later one; ignores an older one. */
  replace(image: MetadataImage, index: number): void {
    if (index < this.#appliedIndex) return;
    const previous = this.#image;
    this.#image = image;
    this.#appliedIndex = index;
    if (image === previous) return;
    for (const callback of this.#callbacks) callback(image, previous);
  }
}
