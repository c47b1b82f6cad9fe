import { onContentUpdated, useData, withBase } from "vitepress";
import DefaultTheme from "vitepress/theme-without-fonts";
import { h, watch } from "vue";
import { drawDiagrams } from "./diagrams.mjs";
import "./site.css";
import "./home.css";

/** The README was the first page of released sites, so an address such as /#limits means it. */
function forwardToOverview() {
  const { hash } = location;
  if (hash === "" || document.getElementById(hash.slice(1)) !== null) return;
  location.replace(withBase(`/overview.html${hash}`));
}

export default {
  extends: DefaultTheme,
  Layout: {
    setup() {
      const { isDark, frontmatter } = useData();
      const draw = () => drawDiagrams(isDark.value);
      onContentUpdated(draw);
      onContentUpdated(() => {
        if (frontmatter.value.layout === "home") forwardToOverview();
      });
      watch(isDark, draw);
      return () => h(DefaultTheme.Layout);
    },
  },
};
