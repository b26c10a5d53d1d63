// HTML pages. Each is one self-contained file that loads nothing, so it can be attached anywhere. All text from users
// goes through html_text().
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/embedded.h"
#include "cli/context.h"

namespace terrace::cli {

// Returns the embedded files of src/cli/views/pages.
std::span<const EmbeddedFile> page_files();
// Returns the script of dygraphs.
std::span<const EmbeddedFile> graph_library();

// Escapes text for HTML content and quoted attributes. Control characters, including bidirectional ones, are written as
// "\u202e".
std::string html_text(std::string_view text);

// Renders a table. Cells are plain text, and the first row is the heading. Without another row it is empty.
using HtmlRows = std::vector<std::vector<std::string>>;
std::string html_table(const HtmlRows& rows);

// Like html_text(), for terminal output. Keeps its colours.
std::string html_of_terminal(std::string_view text);

// A box in the graph of stacks. Each stack is drawn to the right of its dependencies, and its arrows point to them.
struct GraphStack {
  std::string name;
  std::vector<std::string> needs;  // dependencies outside of the graph are ignored
  std::string note;                // below the name: "+36"
  std::string kind;                // a class of page.css, which sets the colour
  std::string anchor;              // the ID of the element that the box links to
  std::string description = {};    // the tooltip; defaults to the note
};
std::string stack_graph(const std::vector<GraphStack>& stacks);

enum class PageKind : uint8_t {
  kFile,
  kLive,  // served by the dashboard; the page polls for updates
};

// Returns a complete page. `subtitle` and `body` are HTML.
std::string page_text(const std::string& title, const std::string& subtitle, const std::string& body,
                      PageKind kind = PageKind::kFile, bool has_graphs = false);
// Prints the error and returns false if the file cannot be written.
bool write_page(const Context& context, const std::string& path, const std::string& text);

}  // namespace terrace::cli
