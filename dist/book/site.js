// What the site adds to mdBook's pages. mdBook defines `path_to_root` and `elasticlunr`.
'use strict';

function linkJavadoc() {
  const link = document.createElement('a');
  link.className = 'javadoc';
  link.href = path_to_root + '../javadoc/index.html';
  link.textContent = 'Javadoc';
  document.querySelector('.right-buttons').prepend(link);
}

// mdBook splits words only at spaces and hyphens, so a search for `max_key_size` would miss
// `limits.max_key_size`, and one for `viaLeader` would miss `engine.client().viaLeader()`.
function indexPartsOfNames() {
  const load = elasticlunr.Index.load.bind(elasticlunr.Index);
  elasticlunr.Index.load = stored => {
    const index = load(stored);
    const words = index.index.body;
    for (const [ref, section] of Object.entries(index.documentStore.docs)) {
      const names = elasticlunr.tokenizer(section.body).filter(word => /\w\W+\w/.test(word));
      for (const part of index.pipeline.run(names.flatMap(name => name.match(/\w+/g)))) {
        if (!(ref in words.getDocs(part))) {
          words.addToken(part, {ref, tf: 1});
        }
      }
    }
    return index;
  };
}

// A phone would show only the first column of a wide table, so there each row becomes a block.
function stackWideTables() {
  for (const wrapper of document.querySelectorAll('.table-wrapper')) {
    if (wrapper.scrollWidth > wrapper.clientWidth) {
      const headings = wrapper.querySelectorAll('th');
      for (const cell of wrapper.querySelectorAll('td')) {
        const heading = headings[cell.cellIndex].textContent;
        cell.dataset.label = heading && heading + ': ';
      }
      wrapper.classList.add('stacked');
    }
  }
}

// Mermaid is large, so only a page with a diagram loads it. Until then, the page shows the source.
function drawDiagrams() {
  const sources = document.querySelectorAll('code.language-mermaid');
  if (sources.length === 0) {
    return;
  }
  const script = document.createElement('script');
  script.src = path_to_root + 'mermaid/mermaid.min.js';
  script.onload = async () => {
    mermaid.initialize({startOnLoad: false, theme: 'neutral'});
    for (const [number, source] of sources.entries()) {
      const diagram = document.createElement('div');
      diagram.className = 'diagram';
      diagram.innerHTML = (await mermaid.render('diagram-' + number, source.textContent)).svg;
      source.parentElement.replaceWith(diagram);
    }
    // A diagram is taller than its source, so the heading that the URL names has moved.
    document.querySelector(':target')?.scrollIntoView();
  };
  document.head.append(script);
}

linkJavadoc();
indexPartsOfNames();
stackWideTables();
addEventListener('resize', stackWideTables);
drawDiagrams();
