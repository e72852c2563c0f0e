# The look of `make site`. tools/manual_site.py supplies the pages, the navigation and the anchors.
site_name: troupe
strict: true
use_directory_urls: false # So the pages also open from the disk. Only the search needs a server.

theme:
  name: material
  font: false # The theme would load its fonts from another host.
  icon:
    logo: material/book-open-variant
  features:
    - navigation.top
    - search.highlight
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: teal
      toggle: {icon: material/weather-night, name: Dark theme}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: teal
      toggle: {icon: material/weather-sunny, name: Light theme}

extra_css: [manual_site.css]

extra:
  generator: false

markdown_extensions:
  - sane_lists
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
