"""Finds the arrows of an SVG picture that cross a box. Reads Graphviz's pictures and those of terrace's pages."""

import dataclasses
import re
import xml.etree.ElementTree as xml
from collections.abc import Iterator

Point = tuple[float, float]
SVG = "{http://www.w3.org/2000/svg}"


@dataclasses.dataclass
class Box:
    name: str
    left: float
    top: float
    right: float
    bottom: float

    def holds(self, point: Point, margin: float) -> bool:
        """Returns whether the point is at least `margin` inside the box. A negative margin enlarges the box."""
        x, y = point
        return self.left + margin < x < self.right - margin and self.top + margin < y < self.bottom - margin


def points(element: xml.Element) -> list[Point]:
    """Returns the points of a polygon or a path. A straight line counts as a curve with three equal points."""
    text = re.sub(r"L(\d+ \d+)", r" \1 \1 \1", element.get("d") or element.attrib["points"])
    numbers = [float(each) for each in re.findall(r"-?[\d.]+", text)]
    return list(zip(numbers[::2], numbers[1::2], strict=True))


def along(curve: list[Point]) -> Iterator[Point]:
    """Yields points on a path of cubic Bezier curves, at most two pixels apart."""
    for start in range(0, len(curve) - 1, 3):
        xs, ys = zip(*curve[start : start + 4], strict=True)
        steps = int(max(xs) - min(xs) + max(ys) - min(ys)) * 2 + 1
        for step in range(steps + 1):
            t = step / steps
            a, b, c, d = (1 - t) ** 3, 3 * t * (1 - t) ** 2, 3 * t * t * (1 - t), t**3
            yield a * xs[0] + b * xs[1] + c * xs[2] + d * xs[3], a * ys[0] + b * ys[1] + c * ys[2] + d * ys[3]


@dataclasses.dataclass
class Picture:
    boxes: list[Box]
    arrows: list[list[Point]]

    @classmethod
    def of_graphviz(cls, text: str) -> "Picture":
        """Reads the nodes and the stacks' boxes. The box of a module is only a background."""
        picture = cls([], [])
        for group in xml.fromstring(text).iter(SVG + "g"):
            name = group.findtext(SVG + "title", "")
            shape = next((each for each in group if each.tag in (SVG + "path", SVG + "polygon")), None)
            if shape is None:
                continue
            if group.get("class") == "edge":
                picture.arrows.append(points(shape))
            elif group.get("class") == "node" or (group.get("class") == "cluster" and ": " not in name):
                xs, ys = zip(*points(shape), strict=True)
                picture.boxes.append(Box(name, min(xs), min(ys), max(xs), max(ys)))
        return picture

    @classmethod
    def of_page(cls, text: str) -> "Picture":
        root = xml.fromstring(text[text.index("<svg") : text.index("</svg>")] + "</svg>")
        picture = cls([], [points(path) for path in root.findall("path")])
        for link in root.iter("a"):
            x, y, width, height = (float(link[1].attrib[key]) for key in ("x", "y", "width", "height"))
            picture.boxes.append(Box(link.findtext("text", ""), x, y, x + width, y + height))
        return picture

    def name_at(self, point: Point) -> str:
        """Returns the name of the smallest box at an end of an arrow."""
        near = [box for box in self.boxes if box.holds(point, -1)] or [b for b in self.boxes if b.holds(point, -12)]
        return min(near, key=lambda box: box.right - box.left).name

    def ends(self) -> set[tuple[str, str]]:
        """Returns the names at the tail and at the head of each arrow."""
        return {(self.name_at(arrow[0]), self.name_at(arrow[-1])) for arrow in self.arrows}

    def crossings(self) -> list[str]:
        """Describes each arrow that enters a box which does not contain it."""
        found = []
        for arrow in self.arrows:
            xs, ys = zip(*arrow, strict=True)
            for box in self.boxes:
                is_apart = box.left > max(xs) or box.right < min(xs) or box.top > max(ys) or box.bottom < min(ys)
                if is_apart or (box.holds(arrow[0], 2) and box.holds(arrow[-1], 2)):
                    continue
                if any(box.holds(point, 2) for point in along(arrow)):
                    found.append(f"{self.name_at(arrow[0])} -> {self.name_at(arrow[-1])} crosses {box.name}")
        return found
