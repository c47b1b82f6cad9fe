import { type BrokerId, CodedError, type FeatureLevels } from "@stratalog/base";
import { type MetadataImage, type MetadataView, refuseBuild } from "@stratalog/metadata";

/** Durable record of the highest feature level in a broker's files. */
export interface FeatureLevelMark {
  readonly featureLevel: number;
  /** Resolves when the level is durable. One call at a time. */
  raiseFeatureLevel(level: number): Promise<void>;
}

/** Collaborators and callbacks of a `FeatureLevelGate`. */
export interface FeatureLevelGateOptions {
  readonly self: BrokerId;
  readonly view: MetadataView;
  /** The range of levels that this release supports. */
  readonly build: FeatureLevels;
  readonly mark: FeatureLevelMark;
  /** This build cannot continue in its cluster, or its directory cannot be written. */
  onFatal(error: Error): void;
}

/**
 * Publishes metadata of a higher feature level only after the directory is marked with that level:
 * components that see the level may write what an older release cannot read.
 */
export class FeatureLevelGate {
  readonly #options: FeatureLevelGateOptions;
  /** The newest image that waits for the mark. */
  #waiting: { readonly image: MetadataImage; readonly index: number } | undefined;
  #marking: Promise<void> | undefined;

  constructor(options: FeatureLevelGateOptions) {
    this.#options = options;
  }

  /**
   * Publishes an image: the metadata as of `index` in the controller's log. If the directory is
   * marked with its level already, it does so at once and returns undefined. Otherwise the returned
   * promise resolves once this image or a newer one is published.
   */
  show(image: MetadataImage, index: number): Promise<void> | undefined {
    const { self, view, build, mark } = this.#options;
    const { featureLevel } = image;
    if (featureLevel > build.max) {
      const why = refuseBuild(self, build, featureLevel) ?? "";
      this.#options.onFatal(new CodedError("UNSUPPORTED_VERSION", why));
      // The process ends, so the promise never resolves.
      return new Promise(() => {});
    }
    if (featureLevel <= mark.featureLevel) {
      view.replace(image, index);
      return undefined;
    }
    this.#waiting = { image, index };
    this.#marking ??= this.#markAndShow();
    return this.#marking;
  }

  async #markAndShow(): Promise<void> {
    const { view, mark } = this.#options;
    try {
      while (this.#waiting !== undefined) {
        await mark.raiseFeatureLevel(this.#waiting.image.featureLevel);
        // A newer image may have arrived during the write, and may need a higher mark still.
        const { image, index } = this.#waiting;
        if (image.featureLevel > mark.featureLevel) continue;
        this.#waiting = undefined;
        view.replace(image, index);
      }
    } catch (error) {
      this.#options.onFatal(CodedError.from(error));
    }
    this.#marking = undefined;
  }
}
